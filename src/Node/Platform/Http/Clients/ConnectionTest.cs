using System.Net;
using System.Net.Security;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>Connects to a server as a client with these options would, with proxy and TLS, and sends no request.
/// </summary>
internal sealed class ConnectionTest : IConnector
{
    private bool _isConnected;

    /// <exception cref="HttpRequestException">There is no connection.</exception>
    public static async Task RunAsync(Uri server, HttpClientOptions options, CancellationToken cancel)
    {
        var test = new ConnectionTest();
        try
        {
            var transport = new Transport(options.Proxy, new TlsMaterial(options.Tls ?? new TlsOptions()), test);
            using var client = new HttpMessageInvoker(new FallbackHandler(options, TimeProvider.System, transport));
            using var request = new HttpRequestMessage(HttpMethod.Head, server);
            using var response = await client.SendAsync(request, cancel);
        }
        catch (HttpRequestException) when (test._isConnected)
        {
            // The runtime connects only for a request, which has ended before its first byte.
        }
        catch (ComponentException unusable)
        {
            throw new CredentialException(unusable.Message);
        }
    }

    public Task<Stream> ConnectAsync(DnsEndPoint target, IPAddress[] addresses, CancellationToken cancel) =>
        Dialer.DialAsync(addresses, target.Port, tick: null, cancel);

    public void NoteReady(SslStream? secure)
    {
        _isConnected = true;
        throw new IOException("the test ends before the request");
    }
}
