using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Whether Weir queries an endpoint for the entries that it has stored.</summary>
public enum ReconcileMode : byte
{
    /// <summary>Query the endpoint. If it denies a query, pause the queries for some minutes.</summary>
    Auto,

    /// <summary>Always query the endpoint, even after it has denied a query.</summary>
    [Spelling("true")]
    Always,

    [Spelling("false")]
    Never,
}

/// <summary><c>reconcile</c> sets how Weir queries an endpoint for stored entries. Credentials, TLS and headers that
/// are not set here are those of the endpoint, if the address is the same.</summary>
public sealed record ReconcileOptions : IValidated
{
    /// <summary>URL of <c>query_range</c>. When it is empty, it is derived from a standard Loki push URL.</summary>
    [Argument("url")]
    public string Url { get; init; } = "";

    /// <summary>Whether the endpoint is queried.</summary>
    [Argument("enabled")]
    public ReconcileMode Enabled { get; init; }

    /// <summary>Whether streams with old lines or a high rate are sent in requests of their own. Loki reports an error
    /// only for the last stream of a request, so it could otherwise reject their lines unnoticed. Turn it off for an
    /// endpoint whose response does not depend on the order of streams, such as VictoriaLogs.</summary>
    [Argument("prove")]
    public bool Prove { get; init; } = true;

    /// <summary>Headers of each query.</summary>
    [Argument("headers")]
    public IReadOnlyDictionary<string, string> Headers { get; init; } = new Dictionary<string, string>();

    /// <summary>Authentication, TLS and proxy.</summary>
    [Inline]
    public HttpClientOptions Http { get; init; } = new();

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (Url.Length == 0) return;
        if (!HttpAddress.TryParse(Url, out _, out var problem)) problems.Add("url", problem);
    }
}
