using System.Text;
using Weir.Protocol.Otlp;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Memory;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>Aggregates the metrics of <c>otelcol.connector.spanmetrics</c>.</summary>
internal sealed class SpanMetrics : ITraceMetrics
{
    /// <summary>The limit for the series of all resources together, regardless of the arguments. That is about 80 MB
    /// with the default buckets.</summary>
    private const int SeriesLimit = 100_000;

    // The indexes of the three metrics in _points and in ResourceSeries.Metrics.
    private const int Calls = 0;
    private const int Durations = 1;
    private const int Events = 2;

    private static readonly byte[] Overflow = CreateOverflow();
    private static readonly UInt128 OverflowKey = WireAttributes.KeyOf(Overflow);

    private readonly SpanMetricsOptions _options;
    private readonly SpanDimensions _dimensions;
    private readonly byte[][] _resourceKeys;
    private readonly double _unit; // nanoseconds per unit of the duration histogram
    private readonly double[] _bounds;
    private readonly bool _isDelta;
    private readonly MetricPoints[] _points;
    private readonly MetricRequests _requests;
    private readonly Dictionary<UInt128, ResourceSeries> _resources = [];
    // The end time of each series' last delta, by resource and attributes.
    private readonly Dictionary<UInt128, long> _ends = [];
    private readonly ResourceIndexes _indexes = new(SeriesLimit);
    private readonly PointValue _emptyHistogram;
    private long _reportedAt = long.MinValue;
    private int _count; // the number of series

    public SpanMetrics(SpanMetricsOptions options)
    {
        _options = options;
        _dimensions = new SpanDimensions(options);
        _resourceKeys = [.. options.ResourceKeys.Select(Encoding.UTF8.GetBytes)];
        _isDelta = options.Temporality == SpanMetricsTemporality.Delta;
        var isInSeconds = options.Histogram.Unit == SpanDurationUnit.Seconds;
        _unit = isInSeconds ? UnixNanoseconds.PerSecond : UnixNanoseconds.PerMillisecond;
        _bounds = HistogramValue.BoundsOf(
            options.Histogram.Explicit?.Buckets ?? [], TimeSpan.FromMilliseconds(isInSeconds ? 1000 : 1));
        var histogram = options.Histogram.Exponential is null ? PointField.Histogram : PointField.ExponentialHistogram;
        _points =
        [
            new(NameOf("calls"), "", PointField.Sum, _isDelta),
            new(NameOf("duration"), isInSeconds ? "s" : "ms", histogram, _isDelta),
            new(NameOf("events"), "", PointField.Sum, _isDelta),
        ];
        _emptyHistogram = CreateValue(Durations);
        _requests = new MetricRequests("spanmetricsconnector", _points);
    }

    public int SeriesMax { get; set; } = SeriesLimit;

    public int SeriesBytes => MemoryCosts.SpanSeries;

    public int SeriesCount => _count;

    /// <inheritdoc/>
    public bool IsQuiet => _count == 0;

    /// <inheritdoc/>
    public void Add(ReadOnlySpan<byte> request, long now)
    {
        var spans = new SpanReader(request);
        var resources = 0;
        ResourceSeries? resource = null;
        while (spans.TryRead())
        {
            if (spans.ResourcesRead != resources)
            {
                resources = spans.ResourcesRead;
                resource = SpanDimensions.TryFindService(spans.Resource, out _) ? Find(spans.Resource, now) : null;
            }

            if (resource is not null) Add(resource, spans, now);
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<OtlpMessage> Collect(long now)
    {
        foreach (var resource in _resources.Values)
        {
            for (var metric = 0; metric < _points.Length; metric++)
            {
                foreach (var (key, series) in resource.Metrics[metric])
                {
                    series.Report(_points[metric], now, _isDelta);
                    if (_isDelta) _ends[resource.Key + key] = now;
                    if (_requests.IsFull) _requests.Close(resource.Message);
                }
            }

            _requests.Close(resource.Message);
        }

        if (_isDelta) BeginAnew();
        else Forget(now);
        _indexes.Release(now, _reportedAt, _isDelta);
        _reportedAt = now;
        _count = _resources.Values.Sum(resource => resource.Count);
        return _requests.Take();
    }

    private static byte[] CreateOverflow()
    {
        var attributes = new PointAttributes();
        attributes.AddTruth("otel.metric.overflow"u8, true);
        return attributes.Written.ToArray();
    }

    private string NameOf(string metric) => _options.Namespace.Length > 0 ? $"{_options.Namespace}.{metric}" : metric;

    private void Add(ResourceSeries resource, in SpanReader span, long now)
    {
        var duration = span.Nanoseconds / _unit;
        _dimensions.Write(span);
        if (!_options.Histogram.IsDisabled) Count(resource, Durations, span, duration, now);
        _dimensions.AddOfCalls(span);
        Count(resource, Calls, span, duration, now);
        if (!_options.Events.IsEnabled) return;
        var fields = new FieldReader(span.Span);
        while (fields.TryRead())
        {
            if (fields.Field != SpanReader.EventsField) continue;
            _dimensions.Write(span, fields.Bytes);
            _dimensions.AddOfEvents(span, fields.Bytes);
            Count(resource, Events, span, duration, now);
        }
    }

    /// <summary>Adds a span to the series that the current attributes in <see cref="_dimensions"/> identify, and
    /// creates that series if necessary.</summary>
    private void Count(ResourceSeries resource, int metric, in SpanReader span, double duration, long now)
    {
        var table = resource.Metrics[metric];
        var key = WireAttributes.KeyOf(_dimensions.Written);
        if (!table.TryGetValue(key, out var series))
        {
            var isFull = _count >= SeriesMax || (_options.SeriesMax > 0 && table.Count >= _options.SeriesMax);
            if (isFull) key = OverflowKey;
            if (!isFull || !table.TryGetValue(key, out series))
            {
                series = CreateSeries(resource, metric, key, isFull ? Overflow : _dimensions.Written, now);
                table.Add(key, series);
                _count++;
            }
        }

        series.Add(duration, now);
        if (_options.Exemplars.IsEnabled) series.AddExemplar(span, duration, _options.Exemplars.CountMax);
    }

    private SpanSeries CreateSeries(
        ResourceSeries resource, int metric, UInt128 key, ReadOnlySpan<byte> attributes, long now)
    {
        var indexed = ResourceIndexes.AddIndex(attributes, _indexes.Claim(resource, metric, key, out var isShared));
        // A delta starts where the previous delta of its series ended.
        if (_isDelta) return new(indexed, CreateValue(metric), _ends.GetValueOrDefault(resource.Key + key, now));

        // Start at least 1 ms after the last report. That report may have included an earlier series with the same
        // labels, and Prometheus keeps only one sample of a series per millisecond.
        var start = Math.Max(now, _reportedAt + UnixNanoseconds.PerMillisecond);
        return new(indexed, CreateValue(metric), start, isShared ? _emptyHistogram : null);
    }

    private PointValue CreateValue(int metric) => metric != Durations ? new CountValue()
        : _options.Histogram.Exponential is { } buckets ? new ExponentialValue(buckets.SizeMax)
        : new HistogramValue(_bounds);

    /// <summary>Finds or creates the series of a resource. The order of the resource's attributes does not
    /// matter.</summary>
    private ResourceSeries Find(ReadOnlySpan<byte> message, long now)
    {
        UInt128 key = 0;
        var fields = new FieldReader(message);
        while (fields.TryRead())
        {
            if (fields.Field == SpanReader.ResourceAttributesField && IsKey(WireAttributes.Content(fields.Bytes, 1)))
                key += WireAttributes.KeyOf(fields.Bytes);
        }

        if (!_resources.TryGetValue(key, out var resource))
        {
            // At the limit, the spans of all new resources are counted under one resource without attributes.
            var isFull = _count >= SeriesMax;
            if (isFull) key = 0;
            if (!isFull || !_resources.TryGetValue(key, out resource))
                _resources.Add(key, resource = new ResourceSeries(key, isFull ? [] : message.ToArray()));
        }

        resource.LastSeen = now;
        return resource;
    }

    private bool IsKey(ReadOnlySpan<byte> name)
    {
        foreach (var key in _resourceKeys)
            if (name.SequenceEqual(key)) return true;
        return _resourceKeys.Length == 0;
    }

    /// <summary>Removes expired resources and series, and the least recently seen resources above the limit.</summary>
    private void Forget(long now)
    {
        var resourcesEnd = EndOf(_options.ResourceExpiration);
        var seriesEnd = EndOf(_options.SeriesExpiration);
        foreach (var resource in _resources.Values)
        {
            if (resource.LastSeen <= resourcesEnd || resource.Count == 0) Remove(resource);
            foreach (var table in resource.Metrics)
                foreach (var (attributes, series) in table)
                    if (series.LastSeen <= seriesEnd) table.Remove(attributes);
        }

        var excess = _resources.Count - _options.ResourcesMax;
        if (excess <= 0) return;
        foreach (var resource in _resources.Values.OrderBy(one => one.LastSeen).Take(excess).ToList())
            Remove(resource);

        long EndOf(TimeSpan expiration) =>
            expiration > TimeSpan.Zero ? now - UnixNanoseconds.Of(expiration) : long.MinValue;
    }

    private void Remove(ResourceSeries resource)
    {
        _resources.Remove(resource.Key);
        for (var metric = 0; metric < resource.Metrics.Length; metric++) resource.Metrics[metric] = [];
    }

    /// <summary>Resets all series after a report of deltas. Only their end times are kept.</summary>
    private void BeginAnew()
    {
        foreach (var resource in _resources.Values) Remove(resource);
        var excess = _ends.Count - _options.TimestampsMax;
        if (excess <= 0) return;
        foreach (var (key, _) in _ends.OrderBy(one => one.Value).Take(excess).ToList()) _ends.Remove(key);
    }
}
