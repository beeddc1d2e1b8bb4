using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.OperatingSystem.Http.Clients;

/// <summary>Connects to a server as a client with these options would, with proxy and TLS, and sends no request.
/// </summary>
internal sealed class ConnectionTest : IConnector
{
    private volatile bool _isConnected;

    /// <exception cref="HttpRequestException">No connection could be established.</exception>
    public static async Task RunAsync(Uri server, HttpClientOptions options, CancellationToken cancel)
    {
        var test = new ConnectionTest();
        var transport = new Transport(options.Proxy, LoadTls(options), test);
        using var client = new HttpMessageInvoker(transport);
        using var request = new HttpRequestMessage(HttpMethod.Head, server);
        ConnectionAttempt.Create(options, server).AttachTo(request);
        try
        {
            using var response = await client.SendAsync(request, cancel);
        }
        catch (HttpRequestException) when (test._isConnected)
        {
            // The runtime connects only for a request, and NoteReady has aborted that request before its first byte.
        }
    }

    public void Configure(SocketsHttpHandler sockets) => sockets.PooledConnectionLifetime = TimeSpan.Zero;

    public async Task<Stream> ConnectAsync(DnsEndPoint target, IPAddress[] addresses, CancellationToken cancel) =>
        new NetworkStream(await AddressRace.ConnectAsync(addresses, target.Port, cancel), ownsSocket: true);

    public void NoteReady(SslStream? secure)
    {
        _isConnected = true;
        throw new IOException("the test ends before the request");
    }

    /// <summary>Loads the TLS files. They can be unusable during a renewal. The test then throws the same
    /// exception as a request would.</summary>
    private static TlsMaterial LoadTls(HttpClientOptions options)
    {
        try
        {
            return new TlsMaterial(options.Tls ?? new TlsOptions());
        }
        catch (ComponentException unusable)
        {
            throw new CredentialException(unusable.Message);
        }
    }
}
