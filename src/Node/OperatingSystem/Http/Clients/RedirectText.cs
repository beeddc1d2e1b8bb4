using System.Net;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Names the redirect of a failed request. Each text is appended to an error message, and is "" if there was
/// no redirect.</summary>
internal static class RedirectText
{
    private const string DataKey = "weir.redirect";

    /// <summary>Whether a server denies a request because a redirect has removed its credentials. The remedy is then
    /// another URL, and not other credentials.</summary>
    public static bool IsDeniedElsewhere(HttpResponseMessage response) =>
        response.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden
        && response.RequestMessage is { } request && RedirectHandler.LeftOrigin(request);

    /// <param name="showsPath">False if the path can be a secret, as that of a webhook is.</param>
    public static string Of(HttpResponseMessage response, bool showsPath = true)
    {
        if (response.RequestMessage is not { RequestUri: { } url } request) return "";
        var isRedirect = (int)response.StatusCode / 100 == 3;
        if (isRedirect && response.Headers.Location is { } location && Uri.TryCreate(url, location, out var target))
            return $" (a redirect to {Show(target, showsPath)}, which is not followed)";
        if (!RedirectHandler.WasRedirected(request)) return "";
        var reason = IsDeniedElsewhere(response) ? ", another server, to which Weir sends no credentials" : "";
        return $" (after a redirect to {Show(url, showsPath)}{reason})";
    }

    public static string Of(Exception? failure) =>
        failure is null ? "" : failure.Data[DataKey] as string ?? Of(failure.InnerException);

    /// <summary>Records a redirect in an exception. Wrapping it would hide its type, by which callers classify it.
    /// </summary>
    public static void AddTo(Exception failure, Uri target) =>
        failure.Data[DataKey] = $" (after a redirect to {Show(target, showsPath: false)})";

    private static string Show(Uri url, bool showsPath) => showsPath
        ? new DisplayUrl(url.AbsoluteUri).Brief
        : url.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped);
}
