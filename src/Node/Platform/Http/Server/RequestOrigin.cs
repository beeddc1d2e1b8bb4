namespace Weir.Node.Platform.Http.Server;

/// <summary>Tells requests that a web page of another origin has a browser send.</summary>
/// <remarks>Browsers mark such requests, and a page cannot take the mark away. Programs send no such headers.</remarks>
internal static class RequestOrigin
{
    private const string NullOrigin = "null";

    /// <param name="changesState">Following a link would do something.</param>
    public static bool IsForeign(HttpRequest request, bool changesState)
    {
        var origin = request.Headers.Origin;
        if (origin.Count > 0 && (origin.Count > 1 || !IsOwn(origin[0] ?? NullOrigin, request.Host))) return true;
        var site = request.Headers["Sec-Fetch-Site"];
        if (site.Count == 0 || (site.Count == 1 && site[0] is "same-origin" or "none")) return false;
        return changesState || !IsLink(request);
    }

    /// <summary>The scheme may differ: a proxy in front may speak TLS.</summary>
    private static bool IsOwn(string origin, HostString host)
    {
        var at = origin.IndexOf(Uri.SchemeDelimiter, StringComparison.Ordinal);
        return at >= 0 && host.HasValue && origin.AsSpan(at + Uri.SchemeDelimiter.Length)
            .Equals(host.Value, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Somebody has followed a link: the answer replaces the page, which learns nothing.</summary>
    private static bool IsLink(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Mode"] == "navigate"
        && request.Headers["Sec-Fetch-Dest"] == "document";
}
