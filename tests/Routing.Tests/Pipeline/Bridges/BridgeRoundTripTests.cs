using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Routing.Pipeline.Bridges;
using Weir.Support.Otlp;

namespace Weir.Routing.Tests.Pipeline.Bridges;

/// <summary>Generated scrapes give the same samples through OTLP and back as they do directly.</summary>
public sealed class BridgeRoundTripTests
{
    public static IEnumerable<object[]> Runs =>
        from seed in Enumerable.Range(0, Fuzz.Seeds(2, 200))
        from batchSize in (int[])[1, 2, 7, 100, 2048, 100_000]
        select new object[] { seed, batchSize };

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task A_round_trip_changes_no_sample_at_any_batch_size(int seed, int batchSize)
    {
        var random = new Random(seed);
        using var rig = await BridgeRig.CreateAsync();
        var families = batchSize < 2048 ? 25 : 300;

        // Series come and go, buckets change, and at last the target is removed.
        foreach (var page in (string?[])[CreatePage(random, families), CreatePage(random, families), null])
        {
            var scrape = rig.Read(page, reports: true);
            var direct = scrape.SelectMany(Describe).Order(StringComparer.Ordinal).ToList();
            var before = rig.Output.All<MetricsRequest>().Count;

            await rig.SendAsync(Resize(scrape, batchSize));

            var returned = rig.Output.All<MetricsRequest>().Skip(before).SelectMany(ConvertBack);
            Assert.Equal(direct, returned.Order(StringComparer.Ordinal));
        }

        Assert.Empty(rig.Host.Codes);
    }

    [Fact]
    public async Task A_round_trip_changes_no_exponential_histogram()
    {
        using var rig = await BridgeRig.CreateAsync();
        var random = new Random(1);
        var writer = new HistogramWriter();
        var batch = new SampleBatch();
        for (var i = 0; i < 200; i++)
        {
            var buckets = CreateBuckets(random, first: 0);
            var histogram = writer.Write(99, i, random.Next(-4, 9), 0.001, 3, buckets, CreateBuckets(random, -30), i);
            Label[] labels = [new("__name__", $"m{i}"), new("job", "j"), new("instance", "i")];
            batch.Add(rig.Host.Labels.Of(labels), i, 0);
            batch.Attach(histogram, isHistogram: true);
        }

        var direct = Describe(batch);
        await rig.SendAsync(batch);

        var options = new PrometheusExporterOptions { IncludesTargetInfo = false };
        Assert.Equal(direct, rig.Output.All<MetricsRequest>().SelectMany(request => ConvertBack(request, options)));
    }

    private static List<(int Index, long Count)> CreateBuckets(Random random, int first) =>
        [.. Enumerable.Range(first, 21).Where(_ => random.Next(3) == 0).Select(index => (index, 1L + random.Next(9)))];

    private static string CreatePage(Random random, int families)
    {
        var lines = new List<string> { "last 1" };
        for (var family = 0; family < families; family++)
        {
            if (random.Next(8) == 0) continue;
            var name = $"m{family}";
            var type = ((string[])["counter", "gauge", "histogram", "summary", "unknown"])[family % 5];
            lines.Add($"# TYPE {name} {type}");
            var scope = family % 3 == 0 ? ",otel_scope_name='lib'" : "";
            var samples = Enumerable.Range(0, 6).Where(_ => random.Next(4) > 0)
                .SelectMany(series => CreateSamples(random, name, type, $"route='{series}'{scope}")).ToArray();
            if (random.Next(2) == 0) random.Shuffle(samples);
            lines.AddRange(samples);
        }

        return string.Join('|', lines);
    }

    private static IEnumerable<string> CreateSamples(Random random, string name, string type, string labels)
    {
        var count = random.Next(5);
        var exemplar = random.Next(4) == 0 ? $" # {{span_id='{random.NextInt64(1, long.MaxValue):x16}'}} 1e9" : "";
        if (type == "counter") yield return $"{name}_total{{{labels}}} {count}{exemplar}";
        if (type == "gauge") yield return $"{name}{{{labels},quantile='0.5'}} -{count}.25";
        if (type == "unknown") yield return $"{name}_bucket{{{labels},le='{count}'}} {count}";
        if (type is not ("histogram" or "summary")) yield break;

        foreach (var bound in ((string[])["0.00001", "0.25", "0.5", "1"]).Where(_ => random.Next(6) > 0))
        {
            count += random.Next(5);
            yield return type == "summary"
                ? $"{name}{{{labels},quantile='{bound}'}} {count}.5"
                : $"{name}_bucket{{{labels},le='{bound}'}} {count}";
        }

        count += random.Next(5);
        if (type == "histogram") yield return $"{name}_bucket{{{labels},le='+Inf'}} {count}{exemplar}";
        yield return $"{name}_sum{{{labels}}} {random.Next(1000)}.125";
        yield return $"{name}_count{{{labels}}} {count}";
    }

    private static List<SampleBatch> Resize(List<SampleBatch> scrape, int size)
    {
        var batches = new List<SampleBatch> { new(1) };
        foreach (var source in scrape)
        {
            batches[^1].Describe(source.Metadata);
            foreach (ref readonly var sample in source.Samples)
            {
                if (batches[^1].Count == size) batches.Add(new SampleBatch(1));
                batches[^1].Add(sample.Labels, sample.Timestamp, sample.Value);
                batches[^1].Attach(source.Wire(sample), sample.IsHistogram);
            }

            source.Dispose();
        }

        for (var i = 0; i < batches.Count; i++) batches[i].Position = new ScrapePosition(i, batches.Count - 1 - i);
        return batches;
    }

    private static List<string> ConvertBack(MetricsRequest request) =>
        ConvertBack(request, new PrometheusExporterOptions { IncludesTargetInfo = false });

    private static List<string> ConvertBack(MetricsRequest request, PrometheusExporterOptions options)
    {
        using var telemetry = CollectingTelemetry.Batch(OtlpSignal.Metrics, request);
        using var samples = new SampleBatch();
        new PointSamples(new LabelSets(), options, samples, now: 0).Convert(telemetry.Open());
        return Describe(samples);
    }

    /// <summary>Bounds are compared as numbers: as in Alloy, <c>le="1.0"</c> comes back as <c>le="1"</c>.</summary>
    private static List<string> Describe(SampleBatch batch) =>
    [
        .. batch.Samples.ToArray().Select(sample =>
            string.Join(',', sample.Labels.Labels.ToArray().Select(Describe))
            + $" {BitConverter.DoubleToUInt64Bits(sample.Value):x} {sample.Timestamp} "
            + Convert.ToHexString(batch.Wire(sample))),
    ];

    private static string Describe(Label label) => label.Name is "le" or "quantile" && label.Value != "+Inf"
        ? $"{label.Name}={double.Parse(label.Value, CultureInfo.InvariantCulture)}" : $"{label.Name}={label.Value}";
}
