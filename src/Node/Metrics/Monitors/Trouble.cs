using System.Net;

namespace Weir.Node.Metrics.Monitors;

/// <summary>Why something is not scraped, or not known.</summary>
/// <param name="Reason">The label <c>reason</c> of its counter.</param>
/// <param name="Text">Cause and remedy.</param>
internal sealed record Trouble(string Reason, string Text)
{
    /// <summary>Of a resource that says something that cannot be done.</summary>
    public static Trouble Invalid(string text) => new("invalid", text);

    /// <summary>Of a request to the API server.</summary>
    /// <param name="status">0: there was no answer.</param>
    public static Trouble OfApi(string problem, HttpStatusCode status) => status switch
    {
        HttpStatusCode.Forbidden => new("forbidden",
            $"{problem}; grant Weir's service account that permission, as in deploy/kubernetes/monitoring"),
        HttpStatusCode.NotFound => new("missing_kind",
            $"{problem}; the cluster does not have this kind: install its CustomResourceDefinition"),
        _ => new("unreachable", $"{problem}; check that the API server is running and accepts Weir's credentials"),
    };
}
