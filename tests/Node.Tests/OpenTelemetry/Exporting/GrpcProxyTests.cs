using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.OpenTelemetry.Exporting;
using Weir.Node.Platform.Http.Clients;
using Weir.Node.Tests.OpenTelemetry.Receiving;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Support;

namespace Weir.Node.Tests.OpenTelemetry.Exporting;

public sealed class GrpcProxyTests : OtlpTrial
{
    private static readonly ProxyOptions OfExporter = new OtlpGrpcClientOptions().ToHttp().Proxy;

    [Theory]
    [InlineData("HTTPS_PROXY", "https://tempo.test:4317", true)]
    [InlineData("https_proxy", "http://tempo.test:4317", true)]
    [InlineData("HTTP_PROXY", "http://tempo.test:4317", false)]
    [InlineData("HTTPS_PROXY", "https://tempo.internal:4317", false)]
    [InlineData("HTTPS_PROXY", "http://127.0.0.1:4317", false)]
    public void The_exporter_follows_HTTPS_PROXY_and_NO_PROXY(string variable, string server, bool isProxied)
    {
        var environment = new Dictionary<string, string> { [variable] = "proxy:3128", ["NO_PROXY"] = ".internal" };

        var proxy = ConfiguredProxy.From(OfExporter, environment.GetValueOrDefault);

        Assert.Equal(isProxied, proxy?.IsBypassed(new Uri(server)) == false);
    }

    [Fact]
    public async Task A_call_without_TLS_goes_through_a_tunnel()
    {
        await StartAsync();
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var options = OptionsOf(new Uri("http://tempo.test:4317"), true, OtlpSignal.Traces, OtlpCompression.None) with
        {
            Http = new HttpClientOptions { Proxy = OfExporter with { Url = $"http://{proxy.LocalEndpoint}" } },
        };
        using var client = new OtlpGrpcClient(options, TimeProvider.System);

        var pushing = client.PushPlainAsync([new byte[] { 0x0a, 4, 0x12, 2, 0x12, 0 }], "", default).AsTask();
        using var near = await proxy.AcceptTcpClientAsync().WaitAsync(Signals.Patience);
        var head = new byte[1024];
        var length = await near.GetStream().ReadAsync(head);
        using var far = new TcpClient();
        await far.ConnectAsync(IPAddress.Loopback, Status.Grpc!.Port);
        await near.GetStream().WriteAsync("HTTP/1.1 200 OK\r\n\r\n"u8.ToArray());
        _ = Task.WhenAny(near.GetStream().CopyToAsync(far.GetStream()), far.GetStream().CopyToAsync(near.GetStream()));
        await pushing;

        Assert.StartsWith(
            "CONNECT tempo.test:4317 ", Encoding.ASCII.GetString(head, 0, length), StringComparison.Ordinal);
        Assert.Single(Receiver.Spans);
    }
}
