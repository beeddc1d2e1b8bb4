using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Prometheus;
using Weir.Routing.Delivery.Cardinality;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Series;

/// <summary>Counts the series that one node sends, for one request. Thread-safe.</summary>
/// <remarks>Exactly one scrape of each target is counted, and its interval gives the rate, so the result does not
/// depend on how long other targets take. Pushed samples have no interval, and are counted over time.</remarks>
/// <param name="pushes">Whether this node pushes to the endpoints itself, so that their tenant settings apply.</param>
internal sealed class SeriesObservation(ObserveSeries order, bool pushes, TimeProvider time)
{
    private const int SecondsPerMinute = 60;

    private readonly Lock _gate = new();
    private readonly ObservedSeries _counts = new();
    private readonly Dictionary<object, long> _firstScrapes = [];
    private readonly string _family = MetricFamilies.GetBase(order.Metric).ToString();
    private readonly int _rateSeconds = Math.Min(order.Seconds, SecondsPerMinute);

    /// <summary>When the observation began, by the monotonic clock.</summary>
    public long Started { get; } = time.GetTimestamp();

    /// <summary>The protobuf encoding of a native histogram's <c>sum</c> field when it holds a staleness
    /// marker.</summary>
    private static ReadOnlySpan<byte> StaleSum => [0x19, 0x02, 0, 0, 0, 0, 0, 0xf0, 0x7f];

    public void Add(SentSamples sent)
    {
        var scrape = sent.Batch.Scrape;
        lock (_gate)
        {
            if (scrape.Target is not null)
            {
                if (scrape.SentAt < Started) return;
                _firstScrapes.TryAdd(scrape.Target, scrape.SentAt);
                if (_firstScrapes[scrape.Target] != scrape.SentAt) return;
            }

            var isLate = scrape.Target is null && time.GetElapsedTime(Started).TotalSeconds >= _rateSeconds;
            var groups = new ObservedGroup[]?[sent.Tenants.Count];
            for (var i = 0; i < sent.Batch.Count; i++)
            {
                var target = sent.Targets[i];
                if (target < 0 || !IsSeries(sent.Batch, sent.Batch[i]) || !TryGetKey(sent.Labels[i], out var key))
                    continue;
                foreach (var group in groups[target] ??= FindGroups(sent, sent.Tenants[target]))
                    Count(group, key, sent.Labels[i], sent.Batch, isLate);
            }
        }
    }

    public void WriteTo(SeriesPart part)
    {
        lock (_gate)
        {
            part.Groups.Add(_counts.ToParts());
            part.LacksSeries = _counts.LacksSeries;
            part.LacksLabels = _counts.LacksLabels;
        }
    }

    private static bool IsSeries(SampleBatch batch, in Sample sample) => sample.IsHistogram
        ? batch.Wire(sample).IndexOf(StaleSum) < 0 : !sample.IsExemplar && !SampleNumber.IsStale(sample.Value);

    /// <returns>False if the request is about another metric.</returns>
    private bool TryGetKey(LabelSet series, out SeriesRowKey key)
    {
        var (metric, value) = ("", "");
        if (order.ByMetric) _ = series.TryGet(SeriesLabels.Name, out metric);
        if (order.ByLabel.Length > 0) _ = series.TryGet(order.ByLabel, out value);
        key = new SeriesRowKey(metric, value);
        if (order.Metric.Length == 0) return true;
        // Also keep the metric's _bucket, _sum and _count series. The asking node decides if they form a histogram.
        var family = MetricFamilies.GetBase(metric);
        return family.SequenceEqual(_family) || family.SequenceEqual(order.Metric);
    }

    private ObservedGroup[] FindGroups(SentSamples sent, string tenant)
    {
        IEnumerable<string> tenants = [tenant];
        if (pushes && sent.Settings.Endpoints.Count > 0)
        {
            tenants = sent.Settings.Endpoints
                .Where(one => sent.Endpoint.Length == 0 || one.Name == sent.Endpoint)
                .Where(one => one.GetRule(tenant) != TenantRule.Skip)
                .Select(one => one.ResolveTenant(tenant)).Distinct();
        }

        return
        [
            .. tenants.Where(one => order.Tenants.Count == 0 || order.Tenants.Contains(one))
                .Select(one => _counts.GetOrAddGroup(new SeriesGroupKey(sent.Destination, sent.Endpoint, one)))
                .OfType<ObservedGroup>(),
        ];
    }

    /// <param name="isLate">Whether the period for measuring the rate of pushed samples is over. A series that its
    /// sender delayed still counts, with one sample.</param>
    private void Count(ObservedGroup group, SeriesRowKey key, LabelSet series, SampleBatch batch, bool isLate)
    {
        var row = _counts.GetOrAddRow(group, key);
        var isNew = _counts.AddSeries(row, series);
        if (isNew && order.CountsLabels) _counts.AddLabels(row, series, keepsExamples: order.Metric.Length > 0);
        if (isNew && !row.HasParts) row.HasParts = series.TryGet("le", out _) || series.TryGet("quantile", out _);
        if (batch.Scrape.Target is null)
        {
            row.IsPushed = true;
            if (!isLate || (isNew && !row.Series.IsEstimate))
                row.SamplesPerMinute += (double)SecondsPerMinute / _rateSeconds;
            return;
        }

        var seconds = batch.Scrape.Interval.TotalSeconds;
        row.SamplesPerMinute += SecondsPerMinute / seconds;
        if (seconds < SecondsPerMinute) _counts.AddInterval(group, ((IBatch)batch).Source, seconds, 1);
    }
}
