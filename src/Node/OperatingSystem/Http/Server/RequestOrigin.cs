namespace Weir.Node.OperatingSystem.Http.Server;

internal enum OriginVerdict
{
    Own,
    Foreign,

    /// <summary>The browser marks the request as same-origin, but under a name that could belong to anybody (DNS
    /// rebinding).</summary>
    UnknownHost,

    /// <summary>The origin differs from <c>Host</c>, and nothing proves that it is the same site: browsers send no
    /// <c>Sec-Fetch-Site</c> over plain HTTP.</summary>
    Unproven,

    /// <summary>A browser's GET over plain HTTP, which has neither <c>Origin</c> nor <c>Sec-Fetch-Site</c>, so any page
    /// may have caused it.</summary>
    Unmarked,
}

/// <summary>Detects requests that a browser sends on behalf of a web page of another origin.</summary>
/// <remarks>Browsers mark such requests with headers that a page cannot remove. Other programs send no such
/// headers.</remarks>
internal static class RequestOrigin
{
    /// <param name="changesState">Whether the request changes state, so that even following a link to it must be
    /// rejected.</param>
    /// <param name="externalUrl">Where browsers reach the web UI; null if it is not configured.</param>
    public static OriginVerdict Judge(HttpRequest request, bool changesState, AllowedHosts hosts, Uri? externalUrl)
    {
        var origins = request.Headers.Origin;
        var site = request.Headers["Sec-Fetch-Site"];
        var isOtherSite = site.Count > 0 && site != "same-origin" && site != "none";
        if (origins.Count > 1 || (isOtherSite && (changesState || !IsLink(request)))) return OriginVerdict.Foreign;
        var isUnmarked = origins.Count == 0 && site.Count == 0 && HttpMethods.IsGet(request.Method);
        if (changesState && isUnmarked && IsBrowser(request)) return OriginVerdict.Unmarked;
        if (origins.Count == 0 || IsOwn(origins.ToString(), request.Host)) return OriginVerdict.Own;

        // A proxy can change Host: nginx sends the upstream's address, or with proxy_params the name without its port.
        if (!Uri.TryCreate(origins.ToString(), UriKind.Absolute, out var origin) || origin.Host.Length == 0)
            return OriginVerdict.Foreign;
        if (origin.Scheme == externalUrl?.Scheme && origin.IdnHost == externalUrl.IdnHost
            && origin.Port == externalUrl.Port) return OriginVerdict.Own;
        if (site != "same-origin") return OriginVerdict.Unproven;
        return hosts.Contains(new HostString(origin.Host), local: null) ? OriginVerdict.Own : OriginVerdict.UnknownHost;
    }

    /// <summary>Whether the user agent is a browser's. A page can change the user agent only in a request that has an
    /// <c>Origin</c>.</summary>
    private static bool IsBrowser(HttpRequest request)
    {
        var agent = request.Headers.UserAgent.ToString();
        return agent.StartsWith("Mozilla/", StringComparison.Ordinal)
            && !agent.Contains("PowerShell/", StringComparison.Ordinal);
    }

    /// <summary>Whether the origin matches the <c>Host</c> header. The scheme may differ, because a proxy in front may
    /// terminate TLS.</summary>
    private static bool IsOwn(string origin, HostString host)
    {
        var at = origin.IndexOf(Uri.SchemeDelimiter, StringComparison.Ordinal);
        return at >= 0 && host.HasValue && origin.AsSpan(at + Uri.SchemeDelimiter.Length)
            .Equals(host.Value, StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Whether the request is a top-level navigation. The response then replaces the linking page, which
    /// cannot read it.</summary>
    private static bool IsLink(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) && request.Headers["Sec-Fetch-Mode"] == "navigate"
        && request.Headers["Sec-Fetch-Dest"] == "document";
}
