using Weir.Routing.Configuration.Http;

namespace Weir.Node.OperatingSystem.Http.Clients;

internal enum ConnectionStep
{
    /// <summary>No connection is being opened for the request.</summary>
    None,
    NameLookup,
    Connection,
    Proxy,
    Handshake,
}

/// <summary>Attached to a request, this holds the settings for opening its connection, and the step that the attempt
/// has reached.</summary>
internal sealed class ConnectionAttempt
{
    private static readonly HttpRequestOptionsKey<ConnectionAttempt> Key = new("weir.connection_attempt");

    /// <summary>The name for TLS; "" for the <c>Host</c> header or, without one, the URL's host.</summary>
    public string ServerName { get; init; } = "";

    public ConnectionStep Step { get; set; }

    /// <summary>Why the new TLS connection ended before its first byte of data; null if it has not ended.</summary>
    public IOException? Rejection { get; set; }

    /// <summary>Chooses the TLS name as Go does: <c>server_name</c>, or else the URL's host. Only gRPC uses its
    /// authority, which is the <c>Host</c> header.</summary>
    public static ConnectionAttempt Create(HttpClientOptions options, Uri url)
    {
        var name = options.Tls?.ServerName ?? "";
        return new ConnectionAttempt { ServerName = name.Length > 0 || options.Proxy.IsForGrpc ? name : url.IdnHost };
    }

    /// <summary>Returns the request's attempt, or a new one for the runtime's own CONNECT requests, which have
    /// none.</summary>
    public static ConnectionAttempt Get(HttpRequestMessage request) =>
        request.Options.TryGetValue(Key, out var attempt) ? attempt : new ConnectionAttempt();

    public void AttachTo(HttpRequestMessage request) => request.Options.Set(Key, this);
}

/// <summary>The inner exception of a request that was cancelled before it had a connection.</summary>
/// <param name="proxy">The proxy's URL without credentials; null for a direct connection.</param>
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
