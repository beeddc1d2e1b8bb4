using Weir.Protocol.Otlp;

namespace Weir.Node.Collect.OpenTelemetry.Receiving;

/// <summary>Selects the request headers that a listener propagates with the telemetry.</summary>
internal static class RequestHeaders
{
    /// <summary>The name prefixes of headers that a sender or a proxy changes with each attempt.</summary>
    private static readonly string[] OfAttempt =
    [
        "grpc-", "trace", "b3", "x-b3-", "x-request-", "x-envoy-", "x-forwarded-", "x-amzn-trace-", "content-", "date",
        "retry-",
    ];

    /// <param name="hasHeaders">The value of <c>include_metadata</c>.</param>
    /// <returns>Null if there are no headers or user name to keep.</returns>
    public static RequestMetadata? Keep(HttpRequest request, bool hasHeaders, ListenerAccess access)
    {
        if (!hasHeaders && access.Username.Length == 0) return null;
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        if (!hasHeaders) return new RequestMetadata(headers, access.Username);
        foreach (var (name, values) in request.Headers)
            if (!RequestMetadata.IsSecret(name) && !access.IsToken(name)) headers[name] = values.ToString();
        return new RequestMetadata(headers, access.Username);
    }

    /// <summary>Builds a key from the request's headers, without those that change between retries. The key
    /// distinguishes identical bodies from different tenants.</summary>
    public static string IdentityOf(RequestMetadata? request) => request is null ? "" : string.Join('\n',
        request.Headers.Where(header => !IsOfAttempt(header.Key))
            .Select(header => $"{header.Key.ToUpperInvariant()}: {header.Value}").Order(StringComparer.Ordinal));

    private static bool IsOfAttempt(string name) =>
        Array.Exists(OfAttempt, start => name.StartsWith(start, StringComparison.OrdinalIgnoreCase));
}
