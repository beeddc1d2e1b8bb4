using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Routing.Pipeline.Bridges;

internal enum SampleDrop
{
    NoTarget,
    Duplicate,
    InvalidHistogram,
    ExemplarWithoutSample,
}

/// <summary>Converts one scrape to OTLP, as <c>otelcol.receiver.prometheus</c> does. It collects all batches first,
/// because the samples of a point, and the info series of its resource, can be anywhere in a scrape.</summary>
/// <remarks>The collected scrape takes about 150 bytes for each series. A scrape has at most
/// <see cref="TargetSamples.SamplesMax"/> series, and at most as many stale markers in addition.</remarks>
/// <seealso href="docs/reference/components/otelcol.receiver.prometheus.md"/>
internal sealed class ScrapeConverter(SampleFamilies families, ScrapeOrigin? origin, LabelSets sets)
{
    /// <summary>The encoded size at which a request is closed and the next one begins. While a request is built, it
    /// takes about 30 times this much memory.</summary>
    internal const int RequestBytesMax = 128 * 1024;

    private readonly ScrapeResources _resources = new(origin);
    private readonly Dictionary<PointKey, List<PointPart>> _points = [];

    /// <summary>Exemplars that wait for their points, by series. Remote write sends exemplars separately from their
    /// samples.</summary>
    private readonly Dictionary<LabelSet, List<byte[]>> _exemplars = [];

    /// <summary>The number of collected samples that are not in a request yet.</summary>
    public int Held { get; private set; }

    /// <summary>The number of dropped samples for each reason, with one metric name as an example. It is complete after
    /// the last request was created.</summary>
    public Dictionary<SampleDrop, (int Samples, string Metric)> Drops { get; } = [];

    public void Add(SampleBatch batch)
    {
        families.Add(batch.Metadata);
        foreach (ref readonly var sample in batch.Samples)
        {
            var name = GetName(sample.Labels);
            if (name.Length == 0 || _resources.FindResource(sample.Labels) is null)
                Drop(SampleDrop.NoTarget, sample.Labels, 1);
            else if (sample.IsExemplar) Append(_exemplars, sample.Labels, batch.Wire(sample).ToArray());
            else if (sample.IsHistogram) AddNative(name, sample, batch.Wire(sample).ToArray());
            else if (!_resources.TryAddInfo(name, sample)) AddValue(name, sample, batch.Wire(sample).ToArray());
        }
    }

    /// <summary>Builds one <c>ExportMetricsServiceRequest</c> at a time. No point is split between two.</summary>
    public IEnumerable<OtlpMessage> CreateRequests()
    {
        var request = new PointRequest(_resources);
        foreach (var (key, parts) in _points)
        {
            AddPoint(request, key, parts);
            Held -= parts.Count;
            if (request.Bytes < RequestBytesMax) continue;
            yield return request.Message;
            request = new PointRequest(_resources);
        }

        foreach (var (series, exemplars) in _exemplars) Drop(SampleDrop.ExemplarWithoutSample, series, exemplars.Count);
        if (request.Bytes > 0) yield return request.Message;
    }

    private static string GetName(LabelSet series) => series.TryGet(SeriesLabels.Name, out var name) ? name : "";

    private static void Append<TKey, TItem>(Dictionary<TKey, List<TItem>> lists, TKey key, TItem item)
        where TKey : notnull =>
        (CollectionsMarshal.GetValueRefOrAddDefault(lists, key, out _) ??= new List<TItem>(1)).Add(item);

    private static PointKind GetKind(MetricType type, SampleRole role) => type switch
    {
        MetricType.Counter or MetricType.Info or MetricType.StateSet => PointKind.Sum,
        MetricType.Histogram => role == SampleRole.Native ? PointKind.ExponentialHistogram : PointKind.Histogram,
        MetricType.Summary => PointKind.Summary,
        _ => PointKind.Gauge,
    };

    private static bool TryReadBound(PointKey key, out double bound)
    {
        bound = 0;
        return key.Labels.TryGet(key.BoundLabel!, out var text)
            && SampleNumber.TryParse(Encoding.UTF8.GetBytes(text), out bound) && !double.IsNaN(bound);
    }

    /// <summary>A sample that fits into no point of its family is sent as a gauge, with its name and all labels.
    /// </summary>
    private static PointKey CreateGaugeKey(LabelSet series, long timestamp) =>
        new(new SampleFamily(GetName(series)), PointKind.Gauge, series, timestamp);

    private void AddValue(string name, in Sample sample, byte[] wire)
    {
        var isStale = SampleNumber.IsStale(sample.Value);
        var (family, role) = families.Find(name, isStale);
        var key = new PointKey(family, GetKind(family.Type, role), sample.Labels, sample.Timestamp);
        var bound = 0.0;
        var fits = role switch
        {
            SampleRole.Bound => TryReadBound(key, out bound),
            SampleRole.Native => isStale, // the stale marker of a native histogram is a plain sample
            _ => true,
        };
        var value = new PointPart(SampleRole.Value, 0, sample.Value, sample.Labels, wire);
        if (fits) Hold(key, value with { Role = role, Bound = bound });
        else Hold(CreateGaugeKey(sample.Labels, sample.Timestamp), value);
    }

    private void AddNative(string name, in Sample sample, byte[] wire)
    {
        if (NativePoint.Read(wire) is not { } native)
        {
            Drop(SampleDrop.InvalidHistogram, sample.Labels, 1);
            return;
        }

        var family = families.Find(name, isStale: false).Family with { Name = name, Type = MetricType.Histogram };
        Hold(new PointKey(family, native.Kind, sample.Labels, sample.Timestamp),
            new PointPart(SampleRole.Native, 0, native.Sum, sample.Labels, wire));
    }

    private void Hold(PointKey key, PointPart part)
    {
        Append(_points, key, part);
        Held++;
    }

    private void AddPoint(PointRequest request, PointKey key, List<PointPart> samples)
    {
        var parts = new PointParts(key.Kind, samples);
        if (parts.Duplicates > 0) Drop(SampleDrop.Duplicate, key.Labels, parts.Duplicates);
        if (!parts.IsComplete)
        {
            foreach (var part in parts.All) AddGauge(request, part, key.Timestamp);
            return;
        }

        var point = new OtlpMessage();
        parts.WriteTo(point);
        if (_exemplars.Remove(key.Labels, out var exemplars))
            foreach (var wire in exemplars) ExemplarConversion.AddTo(point, key.Kind, wire);
        request.Add(key, point);
        foreach (var ended in parts.EndedBounds)
        {
            // Format the bound of the stale marker as otelcol.exporter.prometheus does (le="1", not le="1.0"), so that
            // it ends the same series.
            var series = sets.With(ended.Labels, key.BoundLabel!, MetricNaming.FormatBound(ended.Bound));
            AddGauge(request, ended with { Labels = series }, key.Timestamp);
        }
    }

    private void AddGauge(PointRequest request, PointPart part, long timestamp) =>
        AddPoint(request, CreateGaugeKey(part.Labels, timestamp), [part with { Role = SampleRole.Value, Bound = 0 }]);

    private void Drop(SampleDrop reason, LabelSet series, int samples) =>
        Drops[reason] = (Drops.GetValueOrDefault(reason).Samples + samples, GetName(series));
}
