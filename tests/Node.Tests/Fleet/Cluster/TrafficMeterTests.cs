using Weir.Node.Fleet.Cluster;
using Weir.Node.Tests.Deliver.Spool;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster;

/// <summary>How much is read and delivered a second, as the first screen says it.</summary>
public sealed class TrafficMeterTests : IAsyncDisposable
{
    private readonly SpoolRig _rig = new();

    [Theory]
    [InlineData("loki.source.docker.x")]
    [InlineData("loki.source.api.x")]
    [InlineData("prometheus.scrape.x")]
    public async Task Lines_of_every_source_count(string source)
    {
        var time = new ManualTime();
        var meter = new TrafficMeter(_rig.Metrics, time);
        var note = new LedgerNote(source, "loki.write.x", "", LedgerOutcome.Read, 600, 60_000);
        await _rig.Open().CommitAsync(
            new SpoolTransaction { Notes = [note, note with { Outcome = LedgerOutcome.Again }] }, default);

        time.Advance(TimeSpan.FromMinutes(1));
        var traffic = meter.Read();

        Assert.InRange(traffic.ReadLines, 9.9, 10);
        Assert.InRange(traffic.ReadBytes, 990, 1000);
    }

    [Theory]
    [InlineData("otelcol.exporter.otlp.traces.logs", 0, 0)]
    [InlineData("prometheus.remote_write.x", 10, 0)]
    [InlineData("otelcol.exporter.otlp.x.metrics", 10, 0)]
    [InlineData("module.m/otelcol.exporter.otlp.x.traces", 0, 10)]
    public async Task Samples_and_spans_are_also_counted_separately(string destination, double samples, double spans)
    {
        var time = new ManualTime();
        var meter = new TrafficMeter(_rig.Metrics, time);
        await _rig.Open().CommitAsync(
            new SpoolTransaction { Notes = [new LedgerNote("in", destination, "", LedgerOutcome.Read, 600, 0)] },
            default);

        time.Advance(TimeSpan.FromMinutes(1));
        var traffic = meter.Read();

        Assert.Equal(
            (10.0, samples, spans),
            (Math.Round(traffic.ReadLines), Math.Round(traffic.ReadSamples), Math.Round(traffic.ReadSpans)));
    }

    [Fact]
    public async Task One_scrape_per_minute_is_a_steady_rate_that_ends_with_the_scrapes()
    {
        var time = new ManualTime();
        var (meter, spool) = (new TrafficMeter(_rig.Metrics, time), _rig.Open());
        var scrape = new LedgerNote("in", "prometheus.remote_write.x", "", LedgerOutcome.Read, 600, 0);
        for (var second = 0; second < 200; second += 5)
        {
            if (second is 0 or 60 or 120) await spool.CommitAsync(new SpoolTransaction { Notes = [scrape] }, default);
            time.Advance(TimeSpan.FromSeconds(5));

            var traffic = meter.Read();

            Assert.Equal(traffic.ReadSamples, traffic.ReadLines);
            if (second >= 60) Assert.Equal(second < 180 ? 10 : 0, traffic.ReadSamples);
        }
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();
}
