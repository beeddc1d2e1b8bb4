using System.Net;
using System.Net.Sockets;
using System.Text;
using Weir.Node.Deliver.Otlp;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Node.Tests.Collect.OpenTelemetry.Receiving;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Http;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Otlp;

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

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [Trait("Kind", "Wording")]
    [Provokes("endpoint.proxy_failed")]
    public async Task The_remedy_names_a_proxy_that_refuses_or_is_down_and_NO_PROXY(bool isGrpc, bool isRunning)
    {
        await using var proxy = new ProxyTests.LoopbackProxy { Refuses = true };
        var address = isRunning ? new Uri(proxy.Url()).Authority : $"127.0.0.1:{LoopbackPort.Pick()}";

        var answer = await PushThroughAsync(address, isGrpc);

        var fault = AnswerFaults.Create(new LaneKey("otelcol.exporter.otlp.out", "", "", 0), answer);
        Assert.Equal(("endpoint.proxy_failed", PushOutcome.NotSent), (fault.Code, answer.Outcome));
        Assert.Contains(address, fault.Remedy);
        Assert.Contains("NO_PROXY", fault.Remedy);
        Assert.DoesNotContain("hunter2", fault.Message);
    }

    [Fact]
    public async Task A_failure_behind_an_open_tunnel_is_not_blamed_on_the_proxy()
    {
        await using var proxy = new ProxyTests.LoopbackProxy();
        await using var server = await LoopbackServer.StartAsync();

        var answer = await PushThroughAsync(new Uri(proxy.Url()).Authority, isGrpc: true, server.Port);

        Assert.Equal("endpoint.tls", answer.Failure?.Code);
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

    private static async Task<PushAnswer> PushThroughAsync(string proxy, bool isGrpc, int? port = null)
    {
        var server = new Uri($"https://localhost:{port ?? LoopbackPort.Pick()}");
        var options = OptionsOf(server, isGrpc, OtlpSignal.Traces, OtlpCompression.None) with
        {
            Http = new HttpClientOptions { Proxy = new() { Url = $"http://me:hunter2@{proxy}", IsForGrpc = isGrpc } },
        };
        using IPlainPushClient client = isGrpc
            ? new OtlpGrpcClient(options, TimeProvider.System) : new OtlpHttpClient(options, TimeProvider.System);
        return await client.PushPlainAsync([new byte[] { 0x0a, 4, 0x12, 2, 0x12, 0 }], "", default);
    }
}
