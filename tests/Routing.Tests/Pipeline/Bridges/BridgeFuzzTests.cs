using Google.Protobuf;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Bridges;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>What the check of a request lets through, every bridge can read: an exception would stop a
/// source.</summary>
[Trait("Kind", "Slow")]
public sealed class BridgeFuzzTests
{
    [Fact]
    public void No_request_that_was_taken_stops_a_bridge()
    {
        var taken = 0;
        var options = new PrometheusExporterOptions { ConvertsResources = true, IncludesScopeInfo = true };
        Label[] target = [new("job", "j"), new("instance", "i")];
        var origin = new ScrapeOrigin(new LabelSets().Of(target), "http");
        Fuzz.Run(5000, random =>
        {
            var signal = random.Next(2) == 0 ? OtlpSignal.Logs : OtlpSignal.Metrics;
            var request = RandomTelemetry.Request(random, (byte)signal).ToByteArray();
            if (random.Next(4) > 0) request = Fuzz.Damage(random, request);
            if (!ExportRequest.TryInspect(signal, request, out var facts, out _)) return;
            taken++;

            if (signal == OtlpSignal.Logs)
            {
                using var lines = new RecordLines(new LabelSets()).Convert(request, now: 1);
                Assert.Equal(facts.Items, lines.Count);
                return;
            }

            using var samples = new SampleBatch();
            new PointSamples(new LabelSets(), options, samples, now: 1).Convert(new OtlpMessage(request));
            var back = new ScrapeConverter(new SampleFamilies(), origin, new LabelSets());
            back.Add(samples);
            foreach (var message in back.CreateRequests())
            {
                using var converted = new TelemetryBatch(signal, message);
                Assert.True(ExportRequest.TryInspect(signal, converted.Request, out _, out var fault), fault);
            }
        });
        Assert.True(taken > 1000, $"only {taken} requests were taken");
    }
}
