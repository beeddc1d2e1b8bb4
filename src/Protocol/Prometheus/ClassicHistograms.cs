using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Converts the classic histograms of a scrape, whose buckets are separate series, to native histograms with
/// the same bounds.</summary>
/// <remarks>The samples of one histogram must be consecutive. Call <see cref="End"/> to flush the last
/// histogram.</remarks>
/// <param name="next">Receives the converted histograms and all other samples.</param>
/// <param name="keepsClassic">Whether <paramref name="next"/> also receives the original samples of each
/// histogram.</param>
public sealed class ClassicHistograms(ISampleSink next, bool keepsClassic) : ISampleSink
{
    private readonly List<(double Bound, double Count)> _buckets = [];
    private readonly FieldBuffer _exemplars = new();
    private readonly FieldBuffer _message = new();
    private readonly FieldBuffer _part = new();
    private FieldBuffer _series = new(); // the name and labels of the histogram that is being collected
    private FieldBuffer _other = new(); // the current sample's name and labels, for comparison with _series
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

    /// <summary>Flushes the histogram that is being collected to the next sink.</summary>
    /// <returns>False if the sink wants no more samples of this scrape.</returns>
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
        // The +Inf bucket counts all observations. A target may omit it.
        if (double.IsFinite(_buckets[^1].Bound))
            _buckets.Add((double.PositiveInfinity, Math.Max(_count, _buckets[^1].Count)));
        _part.Clear();
        _part.Number(1, (ulong)_buckets[^1].Count);
        _part.Double(3, _sum);
        _part.Number(4, Varint.ZigZag(HistogramWriter.CustomBucketsSchema));
        _message.Clear();
        _message.Number(2, (ulong)_buckets.Count);
        _part.Bytes(11, _message.Written); // field 11, positive_spans: one span that covers all buckets

        _message.Clear();
        var (total, before) = (0L, 0L); // classic bucket counts are cumulative; native ones are deltas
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
