using Weir.Protocol.Protobuf;

namespace Weir.Protocol.Prometheus;

/// <summary>Gives the samples of counters, histograms and summaries the time at which these began. In OpenMetrics it
/// stands among them, as a series <c>…_created</c>, which is not handed on.</summary>
/// <remarks>The samples of a metric stand in a row. <see cref="End"/> hands those of the last one over.</remarks>
public sealed class StartTimes(ISampleSink next) : ISampleSink
{
    /// <summary>A histogram with more series goes on without a start.</summary>
    private const int HeldMax = 1000;

    private const double MillisecondsMax = 1e15;

    private readonly List<Held> _held = [];
    private readonly FieldBuffer _texts = new();
    private FieldBuffer _metric = new(); // of the samples in hand
    private FieldBuffer _other = new(); // of the next sample
    private long _start; // of the metric in hand; 0: unknown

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

    /// <summary>Hands over the samples in hand: nothing says when they began.</summary>
    /// <returns>False: the rest of the page is not wanted.</returns>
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

    /// <param name="At">Where its texts begin.</param>
    /// <param name="Series">Bytes of it, as the next two.</param>
    private readonly record struct Held(
        int At, int Series, int Wire, int Unit, double Value, long Timestamp, bool HasTimestamp, MetricType Type);
}
