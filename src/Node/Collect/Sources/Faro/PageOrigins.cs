using System.IO.Enumeration;

namespace Weir.Node.Collect.Sources.Faro;

/// <summary>Handles CORS for the origins in <c>cors_allowed_origins</c>.</summary>
internal static class PageOrigins
{
    private const string Any = "*";

    // The request headers that CORS allows: those that Alloy allows, plus Idempotency-Key, which Faro 2.13 sends with
    // each request.
    private const string Headers =
        "content-type, content-encoding, traceparent, x-api-key, x-faro-session-id, x-scope-orgid, idempotency-key";

    /// <summary>Sets the CORS response headers if the request's origin is allowed.</summary>
    /// <returns>Whether the request has an allowed origin.</returns>
    public static bool Admit(HttpContext context, IReadOnlyList<string> allowed)
    {
        if (allowed.Count == 0) return false;
        var (origin, answer) = (context.Request.Headers.Origin.ToString(), context.Response.Headers);
        answer.Vary = "Origin";
        if (origin.Length == 0 || !allowed.Any(one => FileSystemName.MatchesSimpleExpression(one, origin)))
            return false;
        // Reject an origin that is not printable ASCII. It could not be echoed in a response header, and no browser
        // sends one.
        if (origin.AsSpan().ContainsAnyExceptInRange('!', '~')) return false;

        answer.AccessControlAllowOrigin = allowed.Contains(Any) ? Any : origin;
        if (HttpMethods.IsOptions(context.Request.Method))
        {
            answer.AccessControlAllowMethods = HttpMethods.Post;
            answer.AccessControlAllowHeaders = Headers;
        }
        else answer.AccessControlExposeHeaders = "Retry-After";

        return true;
    }

    /// <summary>Whether a cross-origin page may have sent the request without a CORS preflight. Browsers send a
    /// preflight for JSON, but not for plain text.</summary>
    public static bool IsUnasked(HttpRequest request) =>
        request.Headers.Origin.Count > 0 && request.Headers["Sec-Fetch-Site"] != "same-origin"
        && !request.HasJsonContentType();
}
