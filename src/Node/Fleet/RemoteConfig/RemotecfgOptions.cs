using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Loading;

namespace Weir.Node.Fleet.RemoteConfig;

/// <summary><c>remotecfg</c> fetches components from a server, which run alongside those in the node's own
/// files.</summary>
[ConfigurationBlock(BlockName, Exports = typeof(ServedConfiguration))]
public sealed record RemotecfgOptions : IValidated
{
    public const string BlockName = "remotecfg";

    /// <summary>The prefix of the attributes that Weir adds for every node.</summary>
    public const string Reserved = "collector.";

    /// <summary>URL of the server. When it is empty, nothing is fetched.</summary>
    [Argument("url")]
    public string Url { get; init; } = "";

    /// <summary>Identifies the node to the server. Defaults to the node id in the storage folder.</summary>
    [Argument("id")]
    public string Id { get; init; } = "";

    /// <summary>Display name of the node. Defaults to the host name.</summary>
    [Argument("name")]
    public string Name { get; init; } = "";

    /// <summary>Attributes that the server can use to select a configuration. Weir adds <c>collector.hostname</c>,
    /// <c>collector.os</c> and <c>collector.version</c>.</summary>
    [Argument("attributes")]
    public IReadOnlyDictionary<string, string> Attributes { get; init; } = new Dictionary<string, string>();

    /// <summary>How often the server is polled.</summary>
    [Argument("poll_frequency")]
    [Wait]
    [Range(Min = "10s")]
    public TimeSpan PollFrequency { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>File with public keys in PEM format. If set, a configuration must be signed by <c>weir sign-config</c>
    /// with one of the matching private keys.</summary>
    [Argument("public_key_file")]
    public string PublicKeyFile { get; init; } = "";

    [Inline]
    public HttpClientOptions Client { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Url.Length > 0 && !HttpAddress.TryParse(Url, out _, out var problem)) problems.Add("url", problem);
        foreach (var name in Attributes.Keys)
        {
            if (name.StartsWith(Reserved, StringComparison.Ordinal))
                problems.Add("attributes", $"\"{name}\": the prefix {Reserved} is reserved");
        }
    }
}
