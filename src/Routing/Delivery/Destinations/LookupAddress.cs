using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Http;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>The URL and client settings for querying the lines that an endpoint has stored.</summary>
/// <param name="Url">The URL of <c>query_range</c>. It may contain a user and password.</param>
/// <param name="SharesServer">Whether queries go to the server that receives the pushes, with the same proxy and TLS
/// settings.</param>
public sealed record LookupAddress(
    Uri Url, HttpClientOptions Http, IReadOnlyDictionary<string, string> Headers, bool SharesServer)
{
    /// <summary>The end of the path of a standard Loki push URL.</summary>
    public const string PushPath = "/loki/api/v1/push";

    private const string QueryPath = "/loki/api/v1/query_range";

    /// <param name="endpoint">An endpoint with a valid URL.</param>
    /// <returns>Null if reconciliation is disabled, or no query URL is configured or can be derived.</returns>
    public static LookupAddress? Of(EndpointOptions endpoint)
    {
        if (endpoint.TenantLookup is { } ofTenant) return ofTenant;
        var options = endpoint.Reconcile;
        var push = HttpAddress.Parse(endpoint.Url);
        if (options.Enabled == ReconcileMode.Never || UrlOf(options, push) is not { } url) return null;
        var hasOwn = !OptionEquality.AreEqual(options.Http, new HttpClientOptions());
        // The endpoint's credentials are sent only to the server that they were configured for.
        var isSame = url.Scheme == push.Scheme && url.Authority == push.Authority;
        var http = isSame && !hasOwn ? endpoint.Http : options.Http;
        return new LookupAddress(
            isSame && !hasOwn ? WithUserOf(push, url) : url,
            http,
            isSame && options.Headers.Count == 0 ? endpoint.Headers : options.Headers,
            isSame && OptionEquality.AreEqual(http.Proxy, endpoint.Http.Proxy)
                && OptionEquality.AreEqual(http.Tls, endpoint.Http.Tls));
    }

    private static Uri WithUserOf(Uri push, Uri url)
    {
        if (url.UserInfo.Length > 0 || push.UserInfo.Length == 0) return url;
        var user = push.UserInfo.Split(':', 2);
        return new UriBuilder(url) { UserName = user[0], Password = user.Length > 1 ? user[1] : "" }.Uri;
    }

    private static Uri? UrlOf(ReconcileOptions options, Uri push)
    {
        if (options.Url.Length > 0) return HttpAddress.Parse(options.Url);
        if (!push.AbsolutePath.EndsWith(PushPath, StringComparison.Ordinal)) return null;
        return new UriBuilder(push) { Path = push.AbsolutePath[..^PushPath.Length] + QueryPath }.Uri;
    }
}
