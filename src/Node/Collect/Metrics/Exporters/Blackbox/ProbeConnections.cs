using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Weir.Node.OperatingSystem.Http.Clients;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>Opens a connection for each request of one HTTP probe, as blackbox_exporter does, and times its phases.
/// </summary>
/// <param name="chosen">The IP address at which the target is probed, or null if name resolution is left to a
/// proxy.</param>
internal sealed class ProbeConnections(
    HttpProbeOptions options, Probe probe, Uri url, IPAddress? chosen, TlsFacts facts) : HttpMessageHandler, IConnector
{
    private readonly TlsMaterial _tls = new(ModuleTls.Load(options.Client.Tls), facts);
    private readonly CookieContainer _cookies = new();
    private string _targetName = options.Client.Tls?.ServerName ?? "";
    private long _phaseStart;

    public double ResolveSeconds { get; private set; }

    public double ConnectSeconds { get; private set; }

    public double TlsSeconds { get; private set; }

    public double ProcessingSeconds { get; private set; }

    public void Configure(SocketsHttpHandler sockets)
    {
        sockets.UseCookies = true;
        sockets.CookieContainer = _cookies;
        sockets.AutomaticDecompression = options.Compression switch
        {
            ProbeCompression.Br => DecompressionMethods.Brotli,
            ProbeCompression.Deflate => DecompressionMethods.Deflate,
            ProbeCompression.Identity => DecompressionMethods.None,
            _ => DecompressionMethods.GZip,
        };
    }

    /// <summary>Returns the addresses to connect to. For the probe's target, this is the one address that was already
    /// chosen. Other hosts, such as a proxy or a redirect's destination, are resolved through DNS.</summary>
    public async Task<IPAddress[]> ResolveAsync(DnsEndPoint target, CancellationToken cancel)
    {
        if (chosen is not null && IsTarget(target.Host, target.Port)) return [chosen];
        var addresses = await AddressRace.ResolveAsync(target.Host, cancel);
        ResolveSeconds += EndPhase();
        return [.. addresses.OrderByDescending(address => address.Equals(chosen))];
    }

    public async Task<Stream> ConnectAsync(DnsEndPoint target, IPAddress[] addresses, CancellationToken cancel)
    {
        var socket = await AddressRace.RunAsync(addresses, OpenAsync, TimeProvider.System, cancel);
        ConnectSeconds += EndPhase();
        return new NetworkStream(socket, ownsSocket: true);

        async Task<Socket> OpenAsync(IPAddress address, CancellationToken lost) =>
            await Probe.ConnectAsync(new IPEndPoint(address, target.Port), options.Route, ProtocolType.Tcp, lost);
    }

    public void NoteReady(SslStream? secure)
    {
        if (secure is null) return;
        TlsSeconds += EndPhase();
        facts.Note(secure);
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancel)
    {
        if (_targetName.Length == 0) _targetName = Transport.GetDefaultName(request);
        // Decide whether the request uses the target's TLS server name. As in blackbox_exporter, it also does after a
        // redirect from http to https on the same IP address.
        var next = request.RequestUri!;
        var keepsName = IsTarget(next.IdnHost, next.Port)
            || (next.Authority == url.Authority && url.HostNameType != UriHostNameType.Dns);
        new ConnectionAttempt { ServerName = keepsName ? _targetName : "" }.AttachTo(request);
        // Disposing the transport on return is safe: the caller can still read the response body.
        using var transport = new HttpMessageInvoker(new Transport(options.Client.Proxy, _tls, this));
        _phaseStart = probe.Now;
        var response = await transport.SendAsync(request, cancel);
        ProcessingSeconds += EndPhase();
        return response;
    }

    private bool IsTarget(string host, int port) => host == url.IdnHost && port == url.Port;

    private double EndPhase()
    {
        var seconds = probe.SecondsSince(_phaseStart);
        _phaseStart = probe.Now;
        return seconds;
    }
}
