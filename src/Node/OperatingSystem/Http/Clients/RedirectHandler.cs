using System.Net;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Follows redirects that keep the request's method. A 301, 302 or 303 response to a POST is returned
/// unchanged: following it would GET some login page, whose 200 would look like an acknowledgement.</summary>
internal sealed class RedirectHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const int RedirectsMax = 10;

    private static readonly HttpRequestOptionsKey<bool> LeftOriginKey = new("weir.left_origin");

    /// <summary>Whether a redirect has led away from the configured server, so that credentials must not be
    /// sent.</summary>
    public static bool LeftOrigin(HttpRequestMessage request) =>
        request.Options.TryGetValue(LeftOriginKey, out var left) && left;

    public static void WithholdCredentials(HttpRequestMessage request)
    {
        request.Options.Set(LeftOriginKey, true);
        request.Headers.Remove("Authorization");
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var origin = request.RequestUri!;
        for (var followed = 0; ; followed++)
        {
            var response = await base.SendAsync(request, cancel);
            if (followed == RedirectsMax || Target(request, response) is not { } target) return response;
            response.Dispose();
            if (!IsSameServer(origin, target)) WithholdCredentials(request);
            request.RequestUri = target;
        }
    }

    private static Uri? Target(HttpRequestMessage request, HttpResponseMessage response)
    {
        var keepsMethod = response.StatusCode is HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect;
        var turnsToGet = response.StatusCode
            is HttpStatusCode.MovedPermanently or HttpStatusCode.Found or HttpStatusCode.SeeOther;
        var isRead = request.Method == HttpMethod.Get || request.Method == HttpMethod.Head;
        if (!keepsMethod && !(turnsToGet && isRead)) return null;
        if (response.Headers.Location is not { } location) return null;
        var target = location.IsAbsoluteUri ? location : new Uri(request.RequestUri!, location);
        var downgrade = request.RequestUri!.Scheme == Uri.UriSchemeHttps && target.Scheme != Uri.UriSchemeHttps;
        return downgrade || target.Scheme is not ("http" or "https") ? null : target;
    }

    /// <summary>Whether a redirect stays on the same host and port, or only upgrades the same host to HTTPS on any
    /// port.</summary>
    public static bool IsSameServer(Uri origin, Uri target) =>
        origin.IdnHost.Equals(target.IdnHost, StringComparison.OrdinalIgnoreCase)
        && (origin.Scheme == target.Scheme ? origin.Port == target.Port : target.Scheme == Uri.UriSchemeHttps);
}
