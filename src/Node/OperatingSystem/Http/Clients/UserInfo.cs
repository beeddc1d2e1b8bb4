using System.Net;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Handles the user and password that are embedded in a URL.</summary>
internal static class UserInfo
{
    public static NetworkCredential? Of(Uri url)
    {
        if (url.UserInfo.Length == 0) return null;
        var parts = url.UserInfo.Split(':', 2);
        return new NetworkCredential(
            Uri.UnescapeDataString(parts[0]), parts.Length > 1 ? Uri.UnescapeDataString(parts[1]) : "");
    }

    /// <summary>Returns the options with the URL's user and password as basic authentication. They are unchanged if the
    /// URL has no user, or if they already have basic authentication, an <c>authorization</c> block, OAuth 2.0 or a
    /// bearer token.</summary>
    public static HttpClientOptions Into(HttpClientOptions http, Uri url)
    {
        var hasOwn = http.BasicAuth is not null || http.Authorization is not null || http.OAuth2 is not null
            || http.BearerToken is { IsEmpty: false } || http.BearerTokenFile.Length > 0;
        if (hasOwn || Of(url) is not { } user) return http;
        return http with
        {
            BasicAuth = new BasicAuthOptions { Username = user.UserName, Password = new(user.Password) },
        };
    }

    /// <summary>Returns the URL without its user and password.</summary>
    public static Uri Without(Uri url) =>
        url.UserInfo.Length == 0 ? url : new UriBuilder(url) { UserName = "", Password = "" }.Uri;
}
