using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Otlp;
using Weir.Protocol.Prometheus;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Converts the data points of one OTLP request to samples, for <c>otelcol.exporter.prometheus</c>.</summary>
/// <param name="samples">Receives the samples.</param>
/// <param name="now">Nanoseconds since the Unix epoch: the time of <c>target_info</c>.</param>
/// <seealso href="docs/reference/components/otelcol.exporter.prometheus.md"/>
internal sealed class PointSamples(LabelSets sets, PrometheusExporterOptions options, SampleBatch samples, long now)
{
    private const int Delta = 1;
    private const int Cumulative = 2;
    private const string Quantile = "quantile";
    private const string Bound = "le";

    private static readonly string[] Identifying = ["service.name", "service.namespace", "service.instance.id"];

    private readonly NativeSamples _native = new();

    /// <summary>The number of points that were dropped because Prometheus cannot represent them.</summary>
    public int Dropped { get; private set; }

    /// <summary>The name of a metric whose points were dropped for their delta temporality.</summary>
    public string? DeltaMetric { get; private set; }

    /// <summary>The name of a histogram that could not be converted to a native histogram.</summary>
    public string? InvalidHistogram { get; private set; }

    /// <summary>The names of the metrics that this node has converted from deltas to cumulative totals; null if there
    /// are none. For these metrics, <see cref="Totals"/> checks whether several resources write to the same
    /// series.</summary>
    public IReadOnlySet<string>? SummedMetrics { get; init; }

    public SharedTotals? Totals { get; init; }

    /// <summary>The fault to report if the summed delta metrics of several resources became one series. Otherwise
    /// null.</summary>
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
        var labels = new Dictionary<string, string>(target, StringComparer.Ordinal);
        AddTo(labels, resource.Where(pair => options.KeepsIdentifying || !Identifying.Contains(pair.Key)));
        AddInfo("target_info", labels);
    }

    /// <summary>Adds an info series, unless it has no labels. Such a series would carry no information, and the samples
    /// of all senders would collide in it.</summary>
    private void AddInfo(string name, Dictionary<string, string> labels)
    {
        if (labels.Count > 0) Add(name, labels, now, 1);
    }

    private void Convert(
        OtlpMessage group, Dictionary<string, object?> resource, Dictionary<string, string> target)
    {
        var scope = group.GetOrAdd(1);
        var labels = new Dictionary<string, string>(target, StringComparer.Ordinal);
        if (scope.Text(1) is { Length: > 0 } name) labels["otel_scope_name"] = name;
        if (scope.Text(2) is { Length: > 0 } version) labels["otel_scope_version"] = version;
        if (options.IncludesScopeInfo)
        {
            var info = new Dictionary<string, string>(labels, StringComparer.Ordinal);
            AddTo(info, new OtlpAttributes(scope, 3).All);
            AddInfo("otel_scope_info", info);
        }

        var common = options.IncludesScopeLabels ? labels : target;
        foreach (var metric in group.Messages(2)) ConvertMetric(metric, resource, common);
    }

    private void ConvertMetric(
        OtlpMessage metric, Dictionary<string, object?> resource, Dictionary<string, string> common)
    {
        var kind = (PointKind)OttlField.PointsFieldOf(metric);
        if (metric.Message((int)kind) is not { } data) return;
        var type = kind switch
        {
            PointKind.Sum when data.Number(3) != 0 => MetricType.Counter,
            PointKind.Sum or PointKind.Gauge => MetricType.Gauge,
            PointKind.Summary => MetricType.Summary,
            _ => MetricType.Histogram,
        };
        var unit = metric.Text(3);
        var name = options.AddsSuffixes
            ? MetricNaming.WithSuffixes(metric.Text(1), unit, type == MetricType.Counter, kind == PointKind.Gauge)
            : MetricNaming.Plain(metric.Text(1));
        var hasTemporality = kind is not (PointKind.Gauge or PointKind.Summary);
        if (name.Length == 0 || (hasTemporality && data.Number(2) != Cumulative))
        {
            Dropped += data.Messages(1).Count();
            if (data.Number(2) == Delta && data.Has(1)) DeltaMetric ??= metric.Text(1);
            return;
        }

        Describe(name, metric.Text(2), unit, type);
        var needsCheck = type != MetricType.Gauge && SummedMetrics?.Contains(metric.Text(1)) == true;
        foreach (var point in data.Messages(1))
        {
            var labels = new Dictionary<string, string>(common, StringComparer.Ordinal);
            AddTo(labels, new OtlpAttributes(point, OttlField.PointAttributesField((int)kind)).All);
            if (options.ConvertsResources) AddTo(labels, resource);
            if (needsCheck)
                CheckTotal(name, labels, kind == PointKind.Sum ? GetNumber(point) : point.Number(4), resource);
            needsCheck = false; // check only the first point of each metric
            if (kind is PointKind.Gauge or PointKind.Sum) AddNumber(name, labels, point);
            else if (kind == PointKind.Summary) AddSummary(name, labels, point);
            else if (kind == PointKind.Histogram) AddHistogram(name, labels, point);
            else AddNative(name, labels, point);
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
        if (point.Has(5)) ExemplarConversion.Attach(samples, point.Messages(5));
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
        var cumulative = 0UL;
        var buckets = bounds.Zip(counts).Where(bucket => bucket.First < double.PositiveInfinity)
            .OrderBy(bucket => bucket.First).ToList();
        for (var i = 0; i < buckets.Count; i++)
        {
            var (bound, own) = buckets[i];
            cumulative += own;
            if (i + 1 < buckets.Count && buckets[i + 1].First.Equals(bound)) continue; // equal bounds form one series
            AddBucket(bound, isStale ? SampleNumber.Stale : cumulative);
        }

        AddBucket(double.PositiveInfinity, count);

        void AddBucket(double bound, double value)
        {
            var series = new Dictionary<string, string>(labels, StringComparer.Ordinal)
            {
                [Bound] = MetricNaming.FormatBound(bound),
            };
            Add($"{name}_bucket", series, time, value);
            if (exemplars.Count == 0) return;
            var byIsAbove = exemplars.ToLookup(exemplar => ExemplarConversion.GetValue(exemplar) > bound);
            ExemplarConversion.Attach(samples, byIsAbove[false]);
            exemplars = [.. byIsAbove[true]];
        }
    }

    private void AddNative(string name, Dictionary<string, string> labels, OtlpMessage point)
    {
        var histogram = _native.Convert(point, IsStale(point, 10));
        if (histogram is null)
        {
            Dropped++;
            InvalidHistogram = name;
            return;
        }

        Add(name, labels, (long)point.Number(3), 0);
        samples.Attach(histogram, isHistogram: true);
        ExemplarConversion.Attach(samples, point.Messages(11));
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
                [Quantile] = MetricNaming.FormatBound(quantile.Double(1)),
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

    private void Describe(string name, string help, string unit, MetricType type)
    {
        var metadata = new FieldBuffer();
        metadata.Number(1, (ulong)type);
        metadata.Bytes(2, Encoding.UTF8.GetBytes(name));
        if (help.Length > 0) metadata.Bytes(4, Encoding.UTF8.GetBytes(help));
        if (unit.Length > 0) metadata.Bytes(5, Encoding.UTF8.GetBytes(unit));
        var field = new FieldBuffer();
        field.Bytes(3, metadata.Written);
        samples.Describe(field.Written);
    }
}
