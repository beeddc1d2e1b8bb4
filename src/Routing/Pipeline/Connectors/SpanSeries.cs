using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>The spans of a resource that one data point counts.</summary>
/// <param name="attributes">Of <see cref="PointAttributes"/>.</param>
/// <param name="start">Since when it counts, nanoseconds since the Unix epoch.</param>
/// <param name="empty">For a histogram that starts with a zero, as counters do.</param>
internal sealed class SpanSeries(byte[] attributes, PointValue value, long start, PointValue? empty = null)
{
    private static readonly CountValue None = new();

    private List<byte[]>? _exemplars;
    private bool _isReported;

    public long LastSeen { get; private set; }

    public void Add(double duration, long now)
    {
        value.Add(duration);
        LastSeen = now;
    }

    /// <summary>Names a span that it counts, unless there are enough.</summary>
    public void AddExemplar(in SpanReader span, double duration, int countMax)
    {
        _exemplars ??= [];
        if (span.TraceId.IsEmpty || _exemplars.Count >= countMax) return;
        var exemplar = new FieldBuffer();
        exemplar.Double(3, duration);
        exemplar.Bytes(4, span.SpanId);
        exemplar.Bytes(5, span.TraceId);
        _exemplars.Add(exemplar.Written.ToArray());
    }

    /// <summary>Writes its data point.</summary>
    public void Report(MetricPoints points, long now, bool isDelta)
    {
        // Prometheus sees a counter grow only from its first sample on: without a zero it would miss the first spans.
        var zero = value is CountValue ? None : empty;
        if (!_isReported && !isDelta && zero is not null)
        {
            // In the millisecond of the first value, the zero would displace it.
            start = Math.Min(start, Math.Max(0, now - UnixNanoseconds.PerMillisecond));
            points.Add(attributes, zero, start, start);
        }

        points.Add(attributes, value, start, now, _exemplars);
        _isReported = true;
        _exemplars?.Clear();
    }
}

/// <summary>The spans of one resource.</summary>
/// <param name="message">Of the resource.</param>
internal sealed class ResourceSeries(UInt128 key, byte[] message)
{
    public UInt128 Key => key;

    public byte[] Message { get; } = message;

    /// <inheritdoc cref="ResourceIndexes.GetTarget"/>
    public UInt128 Target { get; } = ResourceIndexes.GetTarget(message);

    public long LastSeen { get; set; }

    /// <summary>By metric, then by attributes.</summary>
    public Dictionary<UInt128, SpanSeries>[] Metrics { get; } = [[], [], []];

    public int Count => Metrics.Sum(metric => metric.Count);
}
