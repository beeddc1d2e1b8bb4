using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Makes samples of the data points of one request, as <c>otelcol.exporter.prometheus</c> does.</summary>
/// <param name="samples">Takes them.</param>
/// <param name="now">Nanoseconds since the Unix epoch: the time of <c>target_info</c>.</param>
/// <seealso href="docs/reference/opentelemetry.md"/>
internal sealed class PointSamples(LabelSets sets, PrometheusExporterOptions options, SampleBatch samples, long now)
{
    private const int Delta = 1;
    private const int Cumulative = 2;
    private const string Quantile = "quantile";
    private const string Bound = "le";

    // Fields of a metric.
    private const int Gauge = 5;
    private const int Sum = 7;
    private const int Histogram = 9;
    private const int ExponentialHistogram = 10;
    private const int Summary = 11;

    private static readonly string[] Identifying = ["service.name", "service.namespace", "service.instance.id"];

    private readonly ExponentialSamples _exponential = new();

    /// <summary>Points that have no form in Prometheus.</summary>
    public int Dropped { get; private set; }

    /// <summary>The name of a metric whose points were dropped for their delta temporality.</summary>
    public string? DeltaMetric { get; private set; }

    /// <summary>The metrics that are checked against <see cref="Totals"/>; null for none.</summary>
    public IReadOnlySet<string>? SummedMetrics { get; init; }

    public SharedTotals? Totals { get; init; }

    /// <summary>Set if the totals of several resources become one series.</summary>
    public Fault? SharedSeries { get; private set; }

    public void Convert(OtlpMessage request)
    {
        foreach (var group in request.Messages(1))
        {
            var resource = OtlpValue.ReadMap(group.GetOrAdd(1), 1);
            var target = ResourceTarget.LabelsOf(resource);
            if (options.IncludesTargetInfo) AddTargetInfo(resource, target);
            foreach (var scope in group.Messages(2)) Convert(scope, resource, target);
        }
    }

    private static void AddTo(Dictionary<string, string> labels, IEnumerable<KeyValuePair<string, object?>> attributes)
    {
        foreach (var (name, value) in attributes) labels[LabelName.Of(name)] = OttlText.Of(value);
    }

    private void AddTargetInfo(Dictionary<string, object?> resource, Dictionary<string, string> target)
    {
        if (target.Count == 0) return;
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        AddTo(labels, resource.Where(pair => options.KeepsIdentifying || !Identifying.Contains(pair.Key)));
        foreach (var (name, value) in target) labels[name] = value;
        Add("target_info", labels, now, 1);
    }

    private void Convert(
        OtlpMessage group, Dictionary<string, object?> resource, Dictionary<string, string> target)
    {
        var scope = group.GetOrAdd(1);
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        if (scope.Text(1) is { Length: > 0 } name) labels["otel_scope_name"] = name;
        if (scope.Text(2) is { Length: > 0 } version) labels["otel_scope_version"] = version;
        if (options.IncludesScopeInfo && labels.Count > 0)
        {
            var info = new Dictionary<string, string>(labels, StringComparer.Ordinal);
            AddTo(info, new OtlpAttributes(scope, 3).All);
            foreach (var (key, value) in target) info[key] = value;
            Add("otel_scope_info", info, now, 1);
        }

        if (!options.IncludesScopeLabels) labels.Clear();
        foreach (var (key, value) in target) labels[key] = value;
        foreach (var metric in group.Messages(2)) ConvertMetric(metric, resource, labels);
    }

    private void ConvertMetric(
        OtlpMessage metric, Dictionary<string, object?> resource, Dictionary<string, string> common)
    {
        var kind = OttlField.PointsFieldOf(metric);
        if (metric.Message(kind) is not { } data) return;
        var isCounter = kind == Sum && data.Number(3) != 0;
        var isGauge = kind == Gauge || (kind == Sum && !isCounter);
        var unit = metric.Text(3);
        var name = options.AddsSuffixes
            ? MetricNaming.WithSuffixes(metric.Text(1), unit, isCounter, kind == Gauge)
            : MetricNaming.Plain(metric.Text(1));
        if (name.Length == 0 || (kind is Sum or Histogram or ExponentialHistogram && data.Number(2) != Cumulative))
        {
            Dropped += data.Messages(1).Count();
            if (data.Number(2) == Delta && data.Has(1)) DeltaMetric ??= metric.Text(1);
            return;
        }

        Describe(name, metric.Text(2), unit, isCounter ? MetricKindOf.Counter : isGauge ? MetricKindOf.Gauge
            : kind == Summary ? MetricKindOf.Summary : MetricKindOf.Histogram);
        var needsCheck = !isGauge && SummedMetrics?.Contains(metric.Text(1)) == true;
        foreach (var point in data.Messages(1))
        {
            var labels = new Dictionary<string, string>(common, StringComparer.Ordinal);
            AddTo(labels, new OtlpAttributes(point, OttlField.PointAttributesField(kind)).All);
            if (options.ConvertsResources) AddTo(labels, resource);
            if (needsCheck) CheckTotal(name, labels, kind == Sum ? GetNumber(point) : point.Number(4), resource);
            needsCheck = false; // one point of each metric is enough
            if (kind is Gauge or Sum) AddNumber(name, labels, point);
            else if (kind == Histogram) AddHistogram(name, labels, point);
            else if (kind == Summary) AddSummary(name, labels, point);
            else if (_exponential.TryWrite(point, out var wire)) AddWire(name, labels, (long)point.Number(3), wire);
            else Dropped++;
        }
    }

    private static double GetNumber(OtlpMessage point) => point.Has(6) ? (long)point.Number(6) : point.Double(4);

    private void CheckTotal(
        string name, Dictionary<string, string> labels, double total, Dictionary<string, object?> resource)
    {
        var series = (name, sets.Of(labels).Hash).GetHashCode();
        SharedSeries = Totals!.Observe(series, total, resource)?.With("metric", name) ?? SharedSeries;
    }

    private void AddNumber(string name, Dictionary<string, string> labels, OtlpMessage point)
    {
        var value = GetNumber(point);
        Add(name, labels, (long)point.Number(3), IsStale(point, 8) ? SampleNumber.Stale : value);
        foreach (var exemplar in point.Messages(5)) AttachExemplar(exemplar);
    }

    private void AddHistogram(string name, Dictionary<string, string> labels, OtlpMessage point)
    {
        var (time, isStale) = ((long)point.Number(3), IsStale(point, 10));
        if (point.Has(5) || isStale) Add($"{name}_sum", labels, time, isStale ? SampleNumber.Stale : point.Double(5));
        var count = isStale ? SampleNumber.Stale : point.Number(4);
        Add($"{name}_count", labels, time, count);
        var bounds = point.Numbers(7, WireType.Fixed64).ConvertAll(BitConverter.UInt64BitsToDouble);
        var counts = point.Numbers(6, WireType.Fixed64);
        var exemplars = point.Messages(8).ToList();
        var (sum, before) = (0UL, double.NegativeInfinity);
        for (var i = 0; i < bounds.Count && i < counts.Count; i++)
        {
            sum += counts[i];
            AddBucket(GoNumber.Shortest(bounds[i], int.MaxValue, int.MinValue), isStale ? SampleNumber.Stale : sum);
            AttachBetween(exemplars, before, bounds[i]);
            before = bounds[i];
        }

        AddBucket("+Inf", count);
        AttachBetween(exemplars, before, double.PositiveInfinity);

        void AddBucket(string bound, double value) => Add(
            $"{name}_bucket", new Dictionary<string, string>(labels, StringComparer.Ordinal) { [Bound] = bound }, time,
            value);
    }

    private void AddSummary(string name, Dictionary<string, string> labels, OtlpMessage point)
    {
        var (time, isStale) = ((long)point.Number(3), IsStale(point, 8));
        Add($"{name}_sum", labels, time, isStale ? SampleNumber.Stale : point.Double(5));
        Add($"{name}_count", labels, time, isStale ? SampleNumber.Stale : point.Number(4));
        foreach (var quantile in point.Messages(6))
        {
            Add(name, new Dictionary<string, string>(labels, StringComparer.Ordinal)
            {
                [Quantile] = GoNumber.Shortest(quantile.Double(1), int.MaxValue, int.MinValue),
            }, time, isStale ? SampleNumber.Stale : quantile.Double(2));
        }
    }

    private static bool IsStale(OtlpMessage point, int flagsField) => (point.Number(flagsField) & 1) != 0;

    /// <param name="time">Nanoseconds since the Unix epoch.</param>
    private void Add(string name, Dictionary<string, string> labels, long time, double value)
    {
        Label[] all = [.. labels.Select(pair => new Label(pair.Key, pair.Value)), new Label(SeriesLabels.Name, name)];
        samples.Add(sets.Of(all), time / UnixNanoseconds.PerMillisecond, value);
    }

    private void AddWire(string name, Dictionary<string, string> labels, long time, byte[] histogram)
    {
        Add(name, labels, time, 0);
        samples.Attach(histogram, isHistogram: true);
    }

    private void AttachBetween(List<OtlpMessage> exemplars, double after, double upTo)
    {
        foreach (var exemplar in exemplars)
        {
            var value = exemplar.Has(6) ? (long)exemplar.Number(6) : exemplar.Double(3);
            if (value > after && value <= upTo) AttachExemplar(exemplar);
        }
    }

    /// <summary>Only what leads to a trace: labels of an exemplar have little room.</summary>
    private void AttachExemplar(OtlpMessage exemplar)
    {
        var wire = new FieldBuffer();
        foreach (var (name, field) in ((string, int)[])[("span_id", 4), ("trace_id", 5)])
        {
            if (exemplar.Bytes(field).IsEmpty) continue;
            var label = new FieldBuffer();
            label.Bytes(1, Encoding.ASCII.GetBytes(name));
            label.Bytes(2, Encoding.ASCII.GetBytes(System.Convert.ToHexStringLower(exemplar.Bytes(field).Span)));
            wire.Bytes(1, label.Written);
        }

        wire.Double(2, exemplar.Has(6) ? (long)exemplar.Number(6) : exemplar.Double(3));
        wire.Number(3, exemplar.Number(2) / (ulong)UnixNanoseconds.PerMillisecond);
        var field3 = new FieldBuffer();
        field3.Bytes(3, wire.Written);
        samples.Attach(field3.Written, isHistogram: false);
    }

    private void Describe(string name, string help, string unit, ulong kind)
    {
        var metadata = new FieldBuffer();
        metadata.Number(1, kind);
        metadata.Bytes(2, Encoding.UTF8.GetBytes(name));
        if (help.Length > 0) metadata.Bytes(4, Encoding.UTF8.GetBytes(help));
        if (unit.Length > 0) metadata.Bytes(5, Encoding.UTF8.GetBytes(unit));
        var field = new FieldBuffer();
        field.Bytes(3, metadata.Written);
        samples.Describe(field.Written);
    }

    /// <summary>Types of metrics as remote write numbers them.</summary>
    private static class MetricKindOf
    {
        public const ulong Counter = 1;
        public const ulong Gauge = 2;
        public const ulong Histogram = 3;
        public const ulong Summary = 5;
    }
}
