using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Turns classic histograms of a page, whose buckets are series, into native ones with the same
/// bounds.</summary>
/// <remarks>The samples of a histogram stand in a row. <see cref="End"/> hands the last one over.</remarks>
/// <param name="next">Gets the histograms, and all that is none.</param>
/// <param name="keepsClassic">It gets the samples of the buckets too.</param>
public sealed class ClassicHistograms(ISampleSink next, bool keepsClassic) : ISampleSink
{
    private readonly List<(double Bound, double Count)> _buckets = [];
    private readonly FieldBuffer _exemplars = new();
    private readonly FieldBuffer _message = new();
    private readonly FieldBuffer _part = new();
    private FieldBuffer _series = new(); // of the histogram in hand
    private FieldBuffer _other = new(); // of the sample in hand
    private double _sum;
    private double _count;
    private long _timestamp;
    private bool _hasTimestamp;

    /// <inheritdoc/>
    public bool Add(in ExposedSample sample)
    {
        var (part, bound) = (MetricPart.Whole, 0.0);
        if (sample is { IsHistogram: false, Type: MetricType.Histogram })
            part = MetricSeries.Write(sample, _other, out bound);
        if (part is not (MetricPart.Bucket or MetricPart.Sum or MetricPart.Count)) return End() && next.Add(sample);
        if (!_other.Written.SequenceEqual(_series.Written))
        {
            if (!End()) return false;
            (_series, _other) = (_other, _series);
        }

        (_timestamp, _hasTimestamp) = (sample.Timestamp, sample.HasTimestamp);
        if (part == MetricPart.Sum) _sum = sample.Value;
        else if (part == MetricPart.Count) _count = sample.Value;
        else _buckets.Add((bound, sample.Value));
        _exemplars.Raw(sample.Wire);
        return !keepsClassic || next.Add(sample);
    }

    /// <inheritdoc/>
    public void Describe(ReadOnlySpan<byte> metadata) => next.Describe(metadata);

    /// <summary>Hands over the histogram in hand.</summary>
    /// <returns>False: the rest of the page is not wanted.</returns>
    public bool End()
    {
        var isWanted = true;
        if (_buckets.Count > 0)
        {
            WriteHistogram();
            isWanted = next.Add(new ExposedSample
            {
                Series = _series.Written,
                Timestamp = _timestamp,
                HasTimestamp = _hasTimestamp,
                Wire = _message.Written,
                IsHistogram = true,
                Type = MetricType.Histogram,
            });
        }

        _buckets.Clear();
        _exemplars.Clear();
        _series.Clear();
        _sum = _count = 0;
        return isWanted;
    }

    /// <summary>Writes remote write's <c>Histogram</c> as field 4 of a <c>TimeSeries</c>, then its exemplars.</summary>
    private void WriteHistogram()
    {
        _buckets.Sort();
        // The bucket +Inf counts all. A page may leave it out.
        if (double.IsFinite(_buckets[^1].Bound))
            _buckets.Add((double.PositiveInfinity, Math.Max(_count, _buckets[^1].Count)));
        _part.Clear();
        _part.Number(1, (ulong)_buckets[^1].Count);
        _part.Double(3, _sum);
        _part.Number(4, Varint.ZigZag(HistogramWriter.CustomBucketsSchema));
        _message.Clear();
        _message.Number(2, (ulong)_buckets.Count);
        _part.Bytes(11, _message.Written); // one span with all buckets

        _message.Clear();
        var (total, before) = (0L, 0L); // buckets count what is below their bound, too
        foreach (var (_, count) in _buckets)
        {
            var own = (long)count - total;
            _message.Varint(Varint.ZigZag(own - before));
            (total, before) = ((long)count, own);
        }

        _part.Bytes(12, _message.Written);
        _part.Number(15, (ulong)_timestamp);
        _message.Clear();
        foreach (var (bound, _) in _buckets)
            if (double.IsFinite(bound)) _message.Fixed64(BitConverter.DoubleToUInt64Bits(bound));
        _part.Bytes(16, _message.Written);

        _message.Clear();
        _message.Bytes(4, _part.Written);
        _message.Raw(_exemplars.Written);
    }
}
