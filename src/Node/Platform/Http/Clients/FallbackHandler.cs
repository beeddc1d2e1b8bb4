using System.Collections.Concurrent;
using Weir.Node.Platform.Http.Certificates;
using Weir.Routing.Configuration.Http;

namespace Weir.Node.Platform.Http.Clients;

/// <summary>Connects in Weir's preferred way (the first choice), and falls back to the way of Go's HTTP client. The two
/// differ in two cases, and there are users who depend on each behaviour.</summary>
/// <remarks>For HTTPS, Weir uses the <c>Host</c> header as the TLS server name, while Go uses the URL's host. For plain
/// HTTP with a TLS server name or CONNECT headers configured, Weir asks the proxy for a tunnel, while Go sends the
/// request to the proxy. If the handshake or the tunnel is refused, the request has not been sent, so it is safe to
/// repeat.</remarks>
internal sealed class FallbackHandler(HttpClientOptions options, TimeProvider time, HttpMessageHandler inner)
    : DelegatingHandler(inner)
{
    /// <summary>The limit on remembered servers. When it is reached, all choices are forgotten.</summary>
    private const int ServersMax = 4096;

    /// <summary>After this time, the first choice is tried again.</summary>
    private static readonly TimeSpan FallbackLifetime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Decision> _choices = new(concurrencyLevel: 1, capacity: 1);
    private readonly string _serverName = options.Tls?.ServerName ?? "";
    private readonly bool _hasConnectHeaders = options.Proxy.ConnectHeaders.Count > 0;

    private enum Choice
    {
        Untried,

        /// <summary>The first choice has worked.</summary>
        First,

        /// <summary>The latest request has succeeded in Go's way.</summary>
        Fallback,
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        var url = request.RequestUri!;
        var isSecure = url.Scheme == Uri.UriSchemeHttps;
        new ConnectionAttempt
        {
            ServerName = _serverName.Length == 0 && _hasConnectHeaders ? url.IdnHost : _serverName,
            AlwaysTunnels = options.Proxy.IsForGrpc || _hasConnectHeaders || _serverName.Length > 0,
        }.AttachTo(request);
        var prefersTunnel = _hasConnectHeaders || _serverName.Length > 0;
        var hasFallback = prefersTunnel ? !isSecure : isSecure && request.Headers.Host is not null;
        // gRPC always tunnels, and verifies the certificate against its authority, which is the Host header.
        if (!hasFallback || options.Proxy.IsForGrpc) return base.SendAsync(request, cancel);
        return SendEitherWayAsync(request, isSecure, cancel);
    }

    private async Task<HttpResponseMessage> SendEitherWayAsync(
        HttpRequestMessage request, bool isSecure, CancellationToken cancel)
    {
        var url = request.RequestUri!;
        var server = $"{url.Scheme}://{url.Authority}";
        var choice = GetChoice(server);
        if (choice != Choice.Fallback)
        {
            var first = await TryFirstAsync(request, isSecure, choice, cancel);
            if (first is null && isSecure)
            {
                // An outage also fails the handshake. So test a connection with the URL's host as the TLS name, and
                // then try the Host header's name again. Fall back only if the test works and the second try fails.
                await ConnectionTest.RunAsync(url, options, time, cancel);
                new ConnectionAttempt().AttachTo(request);
                first = await TryFirstAsync(request, isSecure, choice, cancel);
            }

            if (first is not null)
            {
                // With AlwaysSendsHost, the fallback has the same Host header, so the first choice can reuse a
                // connection that the fallback opened. A response then does not prove that the first choice works.
                if (choice != Choice.First && !options.AlwaysSendsHost) SetChoice(server, Choice.First);
                return first;
            }
        }

        if (isSecure && !options.AlwaysSendsHost) request.Headers.Host = null;
        new ConnectionAttempt { ServerName = url.IdnHost }.AttachTo(request);
        var next = Choice.Untried;
        try
        {
            var response = await base.SendAsync(request, cancel);
            if (response.IsSuccessStatusCode) next = Choice.Fallback;
            return response;
        }
        finally
        {
            if (next != choice) SetChoice(server, next);
        }
    }

    /// <returns>Null if the connection was refused, and Go's way may work.</returns>
    private async Task<HttpResponseMessage?> TryFirstAsync(
        HttpRequestMessage request, bool isSecure, Choice choice, CancellationToken cancel)
    {
        try
        {
            return await base.SendAsync(request, cancel);
        }
        catch (HttpRequestException failure) when (isSecure ? IsWrongName(failure, choice) : IsNoTunnel(failure))
        {
            return null;
        }
    }

    /// <summary>Whether a handshake may have failed because the server does not know the name: it then presents another
    /// certificate, sends an alert or disconnects. Once the name has worked, failures must not divert data to another
    /// virtual host.</summary>
    private static bool IsWrongName(HttpRequestException failure, Choice choice) =>
        choice == Choice.Untried && failure.HttpRequestError == HttpRequestError.SecureConnectionError
        && failure.InnerException is not (UntrustedCertificateException or ClientCertificateException);

    private static bool IsNoTunnel(HttpRequestException failure) =>
        failure is ProxyException { Refusal: not TunnelRefusal.None };

    private Choice GetChoice(string server)
    {
        if (!_choices.TryGetValue(server, out var decision)) return Choice.Untried;
        var hasExpired = decision.Choice == Choice.Fallback && time.GetElapsedTime(decision.At) >= FallbackLifetime;
        return hasExpired ? Choice.Untried : decision.Choice;
    }

    private void SetChoice(string server, Choice choice)
    {
        if (_choices.Count >= ServersMax) _choices.Clear();
        _choices[server] = new Decision(choice, time.GetTimestamp());
    }

    private sealed record Decision(Choice Choice, long At);
}
