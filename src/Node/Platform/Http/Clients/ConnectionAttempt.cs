namespace Weir.Node.Platform.Http.Clients;

internal enum ConnectionStep
{
    /// <summary>No connection is being opened for the request.</summary>
    None,
    NameLookup,
    Connection,
    Proxy,
    Handshake,
}

/// <summary>Travels with a request: how to open a connection for it, and how far that has come.</summary>
internal sealed class ConnectionAttempt
{
    private static readonly HttpRequestOptionsKey<ConnectionAttempt> Key = new("weir.connection_attempt");

    /// <summary>The name for TLS; "" for the <c>Host</c> header or, without one, the URL's host.</summary>
    public string ServerName { get; init; } = "";

    /// <summary>A proxy is asked for a tunnel even to a server without TLS.</summary>
    public bool AlwaysTunnels { get; init; }

    public ConnectionStep Step { get; set; }

    /// <summary>Why the new TLS connection ended before its first byte; null if it has not.</summary>
    public IOException? Rejection { get; set; }

    /// <summary>The runtime's own CONNECT requests have none, and get a new one.</summary>
    public static ConnectionAttempt Get(HttpRequestMessage request) =>
        request.Options.TryGetValue(Key, out var attempt) ? attempt : new ConnectionAttempt();

    public void AttachTo(HttpRequestMessage request) => request.Options.Set(Key, this);
}

/// <summary>The inner exception of a request that was cancelled before it had a connection.</summary>
/// <param name="proxy">Without credentials; null for a direct connection.</param>
internal sealed class UnconnectedException(ConnectionStep step, Uri? proxy) : IOException(step switch
{
    ConnectionStep.NameLookup => "the name lookup did not finish",
    ConnectionStep.Proxy => $"the proxy {proxy?.Authority} did not respond",
    ConnectionStep.Handshake => "the TLS handshake did not finish",
    _ => "the TCP connection was not established",
})
{
    /// <summary>The host and port of the proxy, if the request was waiting for it.</summary>
    public string? Proxy { get; } = step == ConnectionStep.Proxy ? proxy?.Authority : null;
}
