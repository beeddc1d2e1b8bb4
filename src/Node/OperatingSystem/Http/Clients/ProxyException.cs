namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>A proxy cannot be reached, or has not opened a tunnel to the server.</summary>
/// <param name="proxy">The proxy's URL without credentials.</param>
internal sealed class ProxyException(Uri proxy, Exception cause) : HttpRequestException(
    HttpRequestError.ProxyTunnelError,
    $"cannot connect through the proxy {proxy.Authority}: {FailureText.Of(cause)}", cause)
{
    /// <summary>The proxy's host and port.</summary>
    public string Proxy { get; } = proxy.Authority;

    /// <summary>The proxy wants Digest, NTLM or Negotiate authentication.</summary>
    public bool IsChallenge { get; init; }
}
