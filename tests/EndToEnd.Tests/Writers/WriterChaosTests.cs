using System.Diagnostics;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Docker;
using Weir.EndToEnd.Tests.Otlp;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Three writers and four hosts under faults: 10 of them, or 50 with WEIR_LONG. The hosts have files, a
/// container, samples and telemetry.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Namespaces, Need.Docker, Need.Prometheus)]
public sealed class WriterChaosTests(EngineFixture engine, ITestOutputHelper output)
{
    private const int Series = 20;
    private const string Container = "counter";

    private static readonly TimeSpan SendPause = TimeSpan.FromMilliseconds(500);

    private readonly int _samplePort = LoopbackPort.Pick();
    private readonly int _telemetryPort = LoopbackPort.Pick();

    [Fact]
    public Task Faults_lose_nothing_keep_the_order_and_double_nothing_where_the_endpoint_can_be_asked() =>
        TrialFleet.TryAsync(output, ChaosAsync);

    private async Task ChaosAsync(TrialFleet fleet)
    {
        var seed = Environment.TickCount;
        fleet.Say($"seed {seed}");
        await using var prometheus = await PrometheusServer.StartAsync();
        await using var collector = await OtlpSink.StartAsync();
        using var samples = new SampleSender(new Uri($"http://127.0.0.1:{_samplePort}/api/v1/metrics/write"), Series);
        using var telemetry = new NumberedTelemetry(_telemetryPort, isGrpc: true);
        var (asked, silent) = (fleet.Sinks[0], fleet.Sinks[1]);
        silent.AnswersQueries = false;
        foreach (var sink in fleet.Sinks)
            sink.AnswersAfter = () => TimeSpan.FromMilliseconds(Random.Shared.Next(400)); // so that faults meet pushes
        await fleet.GrowAsync(writers: 3, hosts: 4);
        ConfigureHosts(fleet.Hosts);
        foreach (var writer in fleet.Writers) ConfigureWriter(writer, prometheus, collector);
        await fleet.StartAsync(writers: 3, hosts: 4);
        var container = await engine.StartNamedAsync(
            Container, $"trap 'exit 0' TERM; i=0; while :; do echo {Container} $i; i=$((i+1)); usleep 50000; done");

        var faults = new WriterFaults(fleet, seed);
        var striking = faults.StrikeAsync();
        await Task.WhenAll(
            fleet.Lines.WriteDuringAsync(fleet.Hosts, striking),
            SendDuringAsync(samples.SendAsync, striking), SendDuringAsync(telemetry.SendAsync, striking));
        await engine.StopAsync(container);
        fleet.Lines.Expect(Container, "t0", (await engine.LogAsync(container)).Count);
        var ended = Stopwatch.GetTimestamp();

        await fleet.Lines.ArrivedAsync();
        await prometheus.ArrivedAsync(samples, Series, Eventually.Patience, () => "");
        await collector.ArrivedAsync(telemetry.Sent, Eventually.Patience, () => "");
        fleet.Say($"all came {Stopwatch.GetElapsedTime(ended).TotalSeconds:0.0} s after the last fault");
        await TrialFleet.UnitedAsync(fleet.Writers);
        await BalanceAsync(fleet);
        var (replays, unasked) = (fleet.Lines.Audit(asked), fleet.Lines.Audit(silent));
        fleet.Say($"{faults.Count} faults, {fleet.Lines.Count} lines, {samples.Sent * Series} samples, "
            + $"{telemetry.Sent.Count} records; again: {replays} after {asked.Queries} queries, of them "
            + $"{faults.ReplaysAfterFreezes} after a freeze; {unasked} where the endpoint cannot be asked");
        Assert.Equal(faults.ReplaysAfterFreezes, replays);
        Assert.True(asked.Queries > 0, "nothing was looked up");
        await engine.RemoveAsync(container);
    }

    /// <summary>A host may take a while to report again after its writer was away.</summary>
    private static async Task BalanceAsync(TrialFleet fleet)
    {
        var writer = fleet.Writers[0];
        foreach (var host in fleet.Hosts) await writer.ShowsAsync("members", "name", host.Name, "condition", "alive");
        var ledger = await Eventually.SeeAsync(
            "a ledger of all nodes", async () => JsonNode.Parse((await writer.GetAsync("/api/v1/ledger")).Text)!,
            seen => seen["missing"]!.AsArray().Count == 0 && (long)seen["total"]!["waiting"]!["lines"]! == 0);
        Assert.True((long)ledger["total"]!["difference"]! == 0, $"the ledger does not balance: {ledger}");
        Assert.InRange((long)ledger["total"]!["read"]!["lines"]!, fleet.Lines.Count, long.MaxValue);
    }

    private static async Task SendDuringAsync(Func<int, Task> send, Task work)
    {
        while (await Task.WhenAny(work, Task.Delay(SendPause)) != work) await send(1);
    }

    private void ConfigureHosts(List<FleetNode> hosts)
    {
        const string Outputs = "[otelcol.exporter.otlp.sink.input, otelcol.exporter.otlphttp.sink.input]";
        hosts[0].Machine.LetIn(_samplePort);
        hosts[0].Configuration += $$"""
            prometheus.receive_http "in" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{_samplePort}}
              }
              forward_to = [prometheus.remote_write.out.receiver]
            }
            prometheus.remote_write "out" { }
            """;
        hosts[1].Machine.LetIn(_telemetryPort);
        hosts[1].Configuration += $$"""
            otelcol.receiver.otlp "in" {
              grpc { endpoint = "127.0.0.1:{{_telemetryPort}}" }
              output {
                logs    = {{Outputs}}
                metrics = {{Outputs}}
                traces  = {{Outputs}}
              }
            }
            otelcol.exporter.otlp "sink" { }
            otelcol.exporter.otlphttp "sink" { }
            """;
        hosts[2].Configuration += $$"""
            discovery.docker "counter" {
              host = "{{engine.Host}}"
              filter {
                name   = "name"
                values = ["{{Container}}"]
              }
            }
            loki.source.docker "counter" {
              host       = "{{engine.Host}}"
              targets    = discovery.docker.counter.targets
              labels     = { tenant = "t0", host = "{{Container}}" }
              forward_to = [loki.process.tenants.receiver]
            }
            """;
    }

    private static void ConfigureWriter(FleetNode writer, PrometheusServer prometheus, OtlpSink collector)
    {
        foreach (var address in (string[])[$"{prometheus.Address}", collector.HttpEndpoint])
            writer.Machine.LetOut(new Uri(address).Port);
        writer.Machine.LetOut(new Uri($"http://{collector.GrpcEndpoint}").Port);
        writer.Configuration += $$"""
            prometheus.remote_write "out" {
              endpoint {
                url            = "{{prometheus.Address}}api/v1/write"
                remote_timeout = "3s"
              }
            }
            otelcol.exporter.otlp "sink" {
              timeout = "3s"
              client {
                endpoint = "{{collector.GrpcEndpoint}}"
                tls { insecure = true }
              }
            }
            otelcol.exporter.otlphttp "sink" {
              client {
                endpoint = "{{collector.HttpEndpoint}}"
                timeout  = "3s"
              }
            }
            """;
    }
}
