using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Configuration.Values;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>The options for polling a text from a server.</summary>
public sealed record RemoteOptions : IValidated
{
    /// <summary>URL to poll.</summary>
    [Argument("url", Required = true)]
    public string Url { get; init; } = "";

    /// <summary>HTTP method.</summary>
    [Argument("method")]
    public string Method { get; init; } = "GET";

    /// <summary>Headers of each request. They are never shown.</summary>
    [Argument("headers")]
    public IReadOnlyDictionary<string, Secret> Headers { get; init; } = new Dictionary<string, Secret>();

    /// <summary>Body of each request. It is never shown.</summary>
    [Argument("body")]
    public Secret Body { get; init; } = new("");

    /// <summary>How often the URL is read.</summary>
    [Argument("poll_frequency")]
    [Wait]
    [Range(Min = "10ms")]
    public TimeSpan PollFrequency { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>Request timeout. Must be less than <c>poll_frequency</c>.</summary>
    [Argument("poll_timeout")]
    [Wait]
    [Range(Min = "1ms")]
    public TimeSpan PollTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How to connect to the server.</summary>
    [Block("client")]
    public HttpClientOptions Client { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (!HttpAddress.TryParse(Url, out _, out var problem)) problems.Add("url", problem);
        if (!HeaderNames.IsValid(Method)) problems.Add("method", $"\"{Method}\" is not an HTTP method");
        if (PollTimeout >= PollFrequency) problems.Add("poll_timeout", "it must be less than poll_frequency");
        foreach (var name in Headers.Keys)
            if (!HeaderNames.IsValid(name)) problems.Add("headers", $"\"{name}\" is not a valid header name");
    }
}
