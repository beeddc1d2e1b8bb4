using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Loading;

namespace Weir.Node.RemoteConfig;

/// <summary><c>remotecfg</c> gets components from a server, which run beside those of the node's own files.</summary>
[ConfigurationBlock(BlockName, Exports = typeof(ServedConfiguration))]
public sealed record RemotecfgOptions : IValidated
{
    public const string BlockName = "remotecfg";

    /// <summary>What Weir says of every node begins with it.</summary>
    public const string Reserved = "collector.";

    /// <summary>URL of the server. When it is empty, no server is asked.</summary>
    [Argument("url")]
    public string Url { get; init; } = "";

    /// <summary>Tells the nodes of a server apart. When it is empty, the node's own id, which it keeps in its
    /// storage.</summary>
    [Argument("id")]
    public string Id { get; init; } = "";

    /// <summary>Name of the node for people. When it is empty, the name of the host.</summary>
    [Argument("name")]
    public string Name { get; init; } = "";

    /// <summary>What the server may choose the configuration by. Weir adds <c>collector.hostname</c>,
    /// <c>collector.os</c> and <c>collector.version</c>.</summary>
    [Argument("attributes")]
    public IReadOnlyDictionary<string, string> Attributes { get; init; } = new Dictionary<string, string>();

    /// <summary>How often the server is asked.</summary>
    [Argument("poll_frequency")]
    [Wait]
    [Range(Min = "10s")]
    public TimeSpan PollFrequency { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>File with public keys in PEM format. When it is given, only configurations run that
    /// <c>weir sign-config</c> has signed with one of their private keys.</summary>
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
                problems.Add("attributes", $"\"{name}\": names with {Reserved} are those that Weir gives itself");
        }
    }
}
