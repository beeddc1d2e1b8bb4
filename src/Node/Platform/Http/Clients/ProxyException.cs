namespace Weir.Node.Platform.Http.Clients;

/// <summary>The ways in which a proxy can reject CONNECT, after which another way through the proxy may work.</summary>
internal enum TunnelRefusal
{
    None,
    NotAllowed,

    /// <summary>The proxy wants Digest, NTLM or Negotiate authentication.</summary>
    Challenged,
}

/// <summary>A proxy cannot be reached, or has not opened a tunnel to the server.</summary>
/// <param name="proxy">The proxy's URL without credentials.</param>
internal sealed class ProxyException(Uri proxy, Exception cause) : HttpRequestException(
    HttpRequestError.ProxyTunnelError,
    $"cannot connect through the proxy {proxy.Authority}: {FailureText.Of(cause)}", cause)
{
    /// <summary>The proxy's host and port.</summary>
    public string Proxy { get; } = proxy.Authority;

    public TunnelRefusal Refusal { get; init; }
}
