using System.Text.Json;
using OpenTelemetry.Exporter;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Otlp;

/// <summary>What applications send with the SDKs of OpenTelemetry, through a node to everything that takes
/// it.</summary>
[Needs(Need.Npm, Need.Prometheus)]
public sealed class SdkTests : OtlpTrial
{
    private const int Records = 20;

    [Fact]
    public async Task Every_signal_of_every_SDK_and_protocol_arrives_once_wherever_it_is_sent()
    {
        await using var prometheus = await PrometheusServer.StartAsync();
        await using var weir = StartWithStore(prometheus);
        await weir.AddressAsync();

        await DotNetSdk.SendAsync(
            "dotnet-grpc", new Uri($"http://127.0.0.1:{GrpcPort}"), OtlpExportProtocol.Grpc, Records);
        await DotNetSdk.SendAsync(
            "dotnet-http", new Uri($"http://127.0.0.1:{HttpPort}"), OtlpExportProtocol.HttpProtobuf, Records);
        await JavaScriptSdk.SendAsync("js-grpc", "grpc", GrpcPort, Records);
        await JavaScriptSdk.SendAsync("js-proto", "proto", HttpPort, Records);
        await JavaScriptSdk.SendAsync("js-json", "json", HttpPort, Records);

        string[] services = ["dotnet-grpc", "dotnet-http", "js-grpc", "js-proto", "js-json"];
        var records = services.SelectMany(service => Enumerable.Range(0, Records).Select(i => $"{service} {i}"))
            .ToList();
        var counts = services.Select(service => $"{service} numbered {Records}").ToList();
        await Sink.ArrivedAsync([.. records, .. counts], Patience, () => weir.Log);
        Assert.Equal((records.Count * 2 + counts.Count) * 2, Sink.Arrivals.Count());
        foreach (var service in services)
        {
            await prometheus.UntilAsync(
                $"numbered_total{{job=\"{service}\"}}", Records, Patience, () => weir.Log);
            Assert.Equal(Records, await StoredAsync(weir, service));
        }

        await weir.BalanceAsync();
    }

    [Fact]
    public async Task A_trace_leads_to_its_line_in_the_store()
    {
        await using var prometheus = await PrometheusServer.StartAsync();
        await using var weir = StartWithStore(prometheus);
        await weir.AddressAsync();

        var trace = await JavaScriptSdk.SendAsync("shop", "proto", HttpPort, 1);

        await Sink.ArrivedAsync(["shop 0", "shop numbered 1"], Patience, () => weir.Log);
        var lines = await LinesAsync(weir, $$"""{job="shop"} | json | traceid="{{trace}}" """);
        Assert.Equal("shop 0", JsonDocument.Parse(Assert.Single(lines)).RootElement.GetProperty("body").GetString());
    }

    /// <summary>Logs go to the node's own store too, and metrics to a Prometheus.</summary>
    private WeirProcess StartWithStore(PrometheusServer prometheus) => StartWithStore(prometheus, $$"""
        {{Receiver(
            logs: Outputs.Replace("]", ", otelcol.exporter.loki.store.input]", StringComparison.Ordinal),
            metrics: Outputs.Replace("]", ", otelcol.exporter.prometheus.real.input]", StringComparison.Ordinal))}}
        {{Exporters}}
        otelcol.exporter.loki "store" {
          forward_to = [loki.write.store.receiver]
        }
        """);

    private static async Task<int> StoredAsync(WeirProcess weir, string service) =>
        (await LinesAsync(weir, $"{{job=\"{service}\"}}")).Count;
}
