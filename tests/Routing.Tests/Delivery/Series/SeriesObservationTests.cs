using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Prometheus;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Series;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Series;

public sealed class SeriesObservationTests
{
    private readonly ManualTime _time = new();
    private readonly LabelSets _sets = new();
    private readonly SeriesObservation _observation;

    public SeriesObservationTests() => _observation = new SeriesObservation(
        new ObserveSeries { ByMetric = true, CountsLabels = true, Seconds = 120 }, pushes: true, _time);

    [Fact]
    public void Only_the_first_whole_scrape_of_a_target_counts_and_its_interval_gives_the_rate()
    {
        var (target, interval, now) = (new object(), TimeSpan.FromSeconds(15), _time.GetTimestamp());

        Send(new ScrapeMark(target, now - 1, interval), Create("began_earlier", 1));
        Send(new ScrapeMark(target, now + 1, interval), Create("a", 1), Create("a", 2));
        Send(new ScrapeMark(target, now + 1, interval), Create("a", 3));
        Send(new ScrapeMark(target, now + 2, interval), Create("a", 4));

        Assert.Equal(["a: 3 series, 12 a minute"], ListRows());
    }

    [Fact]
    public void Pushed_samples_are_counted_for_a_minute_and_a_delayed_series_still_counts()
    {
        Send(default, Create("a", 1), Create("a", 1));
        _time.Advance(TimeSpan.FromSeconds(62));
        Send(default, Create("a", 1), Create("a", 2));

        Assert.Equal(["a: 2 series, 3 a minute"], ListRows());
    }

    [Fact]
    public void Stale_markers_and_exemplars_are_not_series_but_native_histograms_are()
    {
        using var batch = new SampleBatch();
        batch.Add(Create("stale", 1), 1, SampleNumber.Stale);
        batch.Add(Create("exemplar", 1), 1, 0).IsExemplar = true;
        foreach (var (name, sum) in new[] { ("native", 1.5), ("stale_native", SampleNumber.Stale) })
        {
            batch.Add(Create(name, 1), 1, 0);
            batch.Attach([0x22, 9, 0x19, .. BitConverter.GetBytes(sum)], isHistogram: true);
        }

        batch.Add(Create("nan", 1), 1, double.NaN);
        Send(batch);

        Assert.Equal(["nan: 1 series, 1 a minute", "native: 1 series, 1 a minute"], ListRows());
    }

    [Fact]
    public void Series_with_similar_labels_are_estimated_within_two_percent()
    {
        const int Count = 60_000;
        Send(default, [.. Enumerable.Range(0, Count).Select(i => Create("a", i))]);

        var merged = new ObservedRow();
        new ObservedSeries().Merge(merged, Read().Groups[0].Rows[0]);

        Assert.InRange(merged.Series.Count, Count * 98 / 100, Count * 102 / 100);
        Assert.InRange(merged.Labels["id"].Values.Count, Count * 98 / 100, Count * 102 / 100);
    }

    [Fact]
    public void A_flood_of_metric_names_fits_into_one_message_and_is_reported()
    {
        var name = new string('n', 300);
        Send(default, [.. Enumerable.Range(0, 30_000).Select(i => Create($"{name}{i}", i, label: name))]);

        var part = Read();

        Assert.True(part is { LacksSeries: true, LacksLabels: false }, $"{part.LacksSeries} {part.LacksLabels}");
        Assert.InRange(part.CalculateSize(), 0, MembershipLimits.MessageBytesMax / 2);
        Assert.Equal(30_000d, part.Groups[0].Rows.Sum(row => row.SamplesPerMinute));
    }

    private LabelSet Create(string metric, int id, string label = "id") =>
        _sets.Of([new Label(SeriesLabels.Name, metric), new Label(label, $"{id}")]);

    private void Send(ScrapeMark scrape, params LabelSet[] series)
    {
        using var batch = new SampleBatch { Scrape = scrape };
        foreach (var labels in series) batch.Add(labels, 1, 1);
        Send(batch);
    }

    private void Send(SampleBatch batch) => _observation.Add(new SentSamples(
        "prometheus.remote_write.a", "", new DestinationSettings(), batch,
        [.. batch.Samples.ToArray().Select(sample => sample.Labels)], new int[batch.Count], [""]));

    private SeriesPart Read()
    {
        var part = new SeriesPart();
        _observation.WriteTo(part);
        return part;
    }

    private IEnumerable<string> ListRows() => Read().Groups.Single().Rows
        .Select(row => $"{row.Metric}: {row.Series.Hashes.Count} series, {row.SamplesPerMinute} a minute")
        .Order(StringComparer.Ordinal);
}
