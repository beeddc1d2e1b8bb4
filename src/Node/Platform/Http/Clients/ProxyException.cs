namespace Weir.Node.Platform.Http.Clients;

/// <summary>A proxy cannot be reached, or has not opened a tunnel to the server.</summary>
/// <param name="proxy">Without credentials.</param>
internal sealed class ProxyException(Uri proxy, Exception cause) : HttpRequestException(
    HttpRequestError.ProxyTunnelError, $"cannot connect through the proxy {proxy.Authority}: {cause.Message}", cause)
{
    /// <summary>Its host and port.</summary>
    public string Proxy { get; } = proxy.Authority;

    /// <returns>Null if the failure has another cause.</returns>
    public static ProxyException? FindIn(Exception? failure) =>
        failure is null ? null : failure as ProxyException ?? FindIn(failure.InnerException);
}
