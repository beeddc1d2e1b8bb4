using Weir.Routing.Configuration.Http;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>Connects to a server as a client with these options would, with proxy and TLS, and sends no request.
/// </summary>
internal static class ConnectionTest
{
    /// <exception cref="HttpRequestException">There is no connection.</exception>
    public static async Task RunAsync(Uri server, HttpClientOptions options, CancellationToken cancel)
    {
        var proxy = ConfiguredProxy.From(options.Proxy);
        var isConnected = false;
        using var client = new HttpMessageInvoker(new SocketsHttpHandler
        {
            UseProxy = proxy is not null, Proxy = proxy,
            SslOptions = new TlsMaterial(options.Tls ?? new TlsOptions()).ToClientOptions(),
            PlaintextStreamFilter = (context, _) =>
            {
                if (context.InitialRequestMessage.Method == HttpMethod.Connect) return new(context.PlaintextStream);
                isConnected = true;
                throw new IOException("the test ends before the request");
            },
        });
        using var request = new HttpRequestMessage(HttpMethod.Head, server);
        try
        {
            using var response = await client.SendAsync(request, cancel);
        }
        catch (HttpRequestException) when (isConnected)
        {
            // The runtime connects only for a request, which has ended before its first byte.
        }
    }
}
