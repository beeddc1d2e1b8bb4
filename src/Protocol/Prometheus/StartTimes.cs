using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Adds start times to the samples of counters, histograms and summaries. OpenMetrics exposes a start time as
/// a <c>…_created</c> series, which this sink consumes and does not pass on.</summary>
/// <remarks>The samples of one metric must be consecutive. Call <see cref="End"/> to flush the samples of the last
/// metric.</remarks>
public sealed class StartTimes(ISampleSink next) : ISampleSink
{
    /// <summary>The maximum number of samples that are buffered while their <c>_created</c> series has not arrived. If
    /// a histogram has more series, the buffered samples are passed on without a start time.</summary>
    private const int HeldMax = 1000;

    private const double MillisecondsMax = 1e15;

    private readonly List<Held> _held = [];
    private readonly FieldBuffer _texts = new();
    private FieldBuffer _metric = new(); // the name and labels that the buffered samples share
    private FieldBuffer _other = new(); // the incoming sample's name and labels, for comparison with _metric
    private long _start; // the current metric's start time in Unix milliseconds; 0 if unknown

    /// <inheritdoc/>
    public bool Add(in ExposedSample sample)
    {
        if (sample.IsHistogram || sample.Type is not (MetricType.Counter or MetricType.Histogram or MetricType.Summary))
            return End() && next.Add(sample);
        var part = MetricSeries.Write(sample, _other, out _);
        if (!_other.Written.SequenceEqual(_metric.Written))
        {
            if (!End()) return false;
            (_metric, _other) = (_other, _metric);
        }

        if (part == MetricPart.Created)
        {
            var start = sample.Value * 1000;
            _start = start is > 0 and < MillisecondsMax ? (long)start : 0;
            return HandOver(_start);
        }

        if (_start > 0) return next.Add(sample with { Start = _start });
        if (_held.Count == HeldMax && !End()) return false;
        Hold(sample);
        return true;
    }

    /// <inheritdoc/>
    public void Describe(ReadOnlySpan<byte> metadata) => next.Describe(metadata);

    /// <summary>Flushes the buffered samples, without a start time.</summary>
    /// <returns>False if the sink wants no more samples of this scrape.</returns>
    public bool End()
    {
        _start = 0;
        return HandOver(start: 0);
    }

    private void Hold(in ExposedSample sample)
    {
        _held.Add(new Held(
            _texts.Written.Length, sample.Series.Length, sample.Wire.Length, sample.Unit.Length, sample.Value,
            sample.Timestamp, sample.HasTimestamp, sample.Type));
        _texts.Raw(sample.Series);
        _texts.Raw(sample.Wire);
        _texts.Raw(sample.Unit);
    }

    private bool HandOver(long start)
    {
        var isWanted = true;
        foreach (var held in _held)
        {
            var texts = _texts.Written[held.At..];
            isWanted = next.Add(new ExposedSample
            {
                Series = texts[..held.Series],
                Wire = texts.Slice(held.Series, held.Wire),
                Unit = texts.Slice(held.Series + held.Wire, held.Unit),
                Value = held.Value,
                Timestamp = held.Timestamp,
                HasTimestamp = held.HasTimestamp,
                Type = held.Type,
                Start = start,
            });
            if (!isWanted) break;
        }

        _held.Clear();
        _texts.Clear();
        return isWanted;
    }

    /// <param name="At">The offset of the sample's series, wire data and unit in the text buffer.</param>
    /// <param name="Series">The length of the series in bytes. The next two parameters are lengths too.</param>
    private readonly record struct Held(
        int At, int Series, int Wire, int Unit, double Value, long Timestamp, bool HasTimestamp, MetricType Type);
}
