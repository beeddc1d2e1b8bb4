using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>One series of span metrics, with its attributes, value and exemplars.</summary>
/// <param name="attributes">Encoded attributes from <see cref="PointAttributes"/>.</param>
/// <param name="start">The start time of the series, in nanoseconds since the Unix epoch.</param>
/// <param name="empty">An empty histogram to report before the first value, as counters report a zero. Null to report
/// none.</param>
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

    /// <summary>Adds the span as an exemplar, unless the series already has <paramref name="countMax"/> of
    /// them.</summary>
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

    /// <summary>Adds the current value of the series to <paramref name="points"/>.</summary>
    public void Report(MetricPoints points, long now, bool isDelta)
    {
        // Report a zero before the first value. Prometheus measures growth from a counter's first sample, and would
        // otherwise miss the first spans.
        var zero = value is CountValue ? None : empty;
        if (!_isReported && !isDelta && zero is not null)
        {
            // The zero must be at least a millisecond before the first value, or it would replace that value.
            start = Math.Min(start, Math.Max(0, now - UnixNanoseconds.PerMillisecond));
            points.Add(attributes, zero, start, start);
        }

        points.Add(attributes, value, start, now, _exemplars);
        _isReported = true;
        _exemplars?.Clear();
    }
}

/// <summary>The series of one resource.</summary>
/// <param name="message">The encoded resource.</param>
internal sealed class ResourceSeries(UInt128 key, byte[] message)
{
    public UInt128 Key => key;

    public byte[] Message { get; } = message;

    /// <inheritdoc cref="ResourceIndexes.GetTarget"/>
    public UInt128 Target { get; } = ResourceIndexes.GetTarget(message);

    public long LastSeen { get; set; }

    /// <summary>The series, indexed by metric and then by the hash of their attributes.</summary>
    public Dictionary<UInt128, SpanSeries>[] Metrics { get; } = [[], [], []];

    public int Count => Metrics.Sum(metric => metric.Count);
}
