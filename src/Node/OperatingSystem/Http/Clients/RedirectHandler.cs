using System.Net;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Follows redirects that keep the request's method. A 301, 302 or 303 response to a POST is returned
/// unchanged: following it would GET some login page, whose 200 would look like an acknowledgement.</summary>
internal sealed class RedirectHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    private const int RedirectsMax = 10;

    private static readonly HttpRequestOptionsKey<bool> LeftOriginKey = new("weir.left_origin");
    private static readonly HttpRequestOptionsKey<bool> RedirectedKey = new("weir.redirected");

    public static bool WasRedirected(HttpRequestMessage request) => request.Options.TryGetValue(RedirectedKey, out _);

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
        var response = await base.SendAsync(request, cancel);
        for (var followed = 0; followed < RedirectsMax && Target(request, response) is { } target; followed++)
        {
            response.Dispose();
            if (!IsSameServer(origin, target)) WithholdCredentials(request);
            request.RequestUri = target;
            request.Options.Set(RedirectedKey, true);
            try
            {
                response = await base.SendAsync(request, cancel);
            }
            catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
            {
                RedirectText.AddTo(failure, target);
                throw;
            }
        }

        return response;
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
