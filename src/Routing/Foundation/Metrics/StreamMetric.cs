using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Memory;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>A metric of one component, with one series per stream. Its labels are the component's id and the stream's
/// labels.</summary>
/// <remarks>A writer of the metric holds <see cref="Gate"/> for a whole batch, and rendering takes it too. A series
/// that has not changed for <see cref="MaxIdle"/> is rendered a last time and then removed.</remarks>
public sealed class StreamMetric(
    string name, string help, MetricKind kind, string component, double[] bounds, TimeProvider time)
{
    /// <summary>The most series in one metric. Further streams are not counted.</summary>
    public const int SeriesMax = 100_000;

    private const string ComponentLabel = "component_id";
    private const string BoundLabel = "le";

    private readonly Dictionary<LabelSet, StreamSeries> _bySet = [];
    private readonly Dictionary<string, StreamSeries> _series = new(StringComparer.Ordinal);

    public string Name => name;

    /// <summary>One line: what is counted, in what unit.</summary>
    public string Help => help;

    public MetricKind Kind => kind;

    /// <summary>The id of the component that updates the metric.</summary>
    public string Component => component;

    /// <summary>The upper bounds of a histogram's buckets, ascending.</summary>
    public IReadOnlyList<double> Bounds => bounds;

    public TimeSpan MaxIdle { get; set; }

    /// <summary><see cref="SeriesMax"/>, or the series that fit into the heap.</summary>
    internal MemoryLimit Limit { get; init; } = new(SeriesMax, SeriesMax, 0);

    /// <summary>The lock to hold while looking up and changing series.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Returns the series of a stream, or null if the limit of series is reached. The caller must hold
    /// <see cref="Gate"/>.</summary>
    public StreamSeries? Of(LabelSet labels)
    {
        if (_bySet.TryGetValue(labels, out var known)) return known;
        // Bound the cache separately, because many label sets can share one series if they differ only in omitted
        // labels.
        _bySet.MakeRoom(2 * Limit.Value);
        var text = Render(labels);
        if (!_series.TryGetValue(text, out var series))
        {
            if (_series.Count == Limit.Value) return null;
            _series.Add(text, series = new StreamSeries(text, bounds));
        }

        _bySet.Add(labels, series);
        return series;
    }

    /// <summary>The sum over all series.</summary>
    internal double Sum()
    {
        lock (Gate) return _series.Values.Sum(series => series.Value);
    }

    /// <summary>Writes all series, then forgets those that have been idle too long.</summary>
    internal void Render(StringBuilder text)
    {
        var now = UnixNanoseconds.Of(time.GetElapsedTime(0));
        var oldest = now - UnixNanoseconds.Of(MaxIdle);
        var expired = 0;
        lock (Gate)
        {
            foreach (var series in _series.Values)
            {
                Render(series, text);
                if (series.ChangedAt <= oldest) expired++;
            }

            if (expired > 0) Forget(oldest);
        }
    }

    private void Forget(long oldest)
    {
        foreach (var (labels, series) in _bySet)
            if (series.ChangedAt <= oldest) _bySet.Remove(labels);
        foreach (var (labels, series) in _series)
            if (series.ChangedAt <= oldest) _series.Remove(labels);
    }

    private void Render(StreamSeries series, StringBuilder text)
    {
        if (kind != MetricKind.Histogram)
        {
            MetricText.Sample(text, name, "", series.Labels, null, series.Value);
            return;
        }

        var cumulative = 0L;
        for (var i = 0; i < bounds.Length; i++)
        {
            cumulative += series.Bucket(i);
            MetricText.Sample(text, name, "_bucket", series.Labels, MetricText.Number(bounds[i]), cumulative);
        }

        MetricText.Sample(text, name, "_bucket", series.Labels, "+Inf", series.Count);
        MetricText.Sample(text, name, "_sum", series.Labels, null, series.Value);
        MetricText.Sample(text, name, "_count", series.Labels, null, series.Count);
    }

    /// <summary>Renders a stream's labels. Omits hidden labels, names that are invalid in a metric, and names that the
    /// metric sets itself.</summary>
    private string Render(LabelSet labels)
    {
        var text = new StringBuilder();
        MetricText.Label(text, ComponentLabel, component);
        foreach (var label in labels.Labels)
        {
            if (label.Name.StartsWith(LabelSet.HiddenPrefix, StringComparison.Ordinal)
                || label.Name is ComponentLabel or BoundLabel || !LabelText.IsName(label.Name))
            {
                continue;
            }

            text.Append(',');
            MetricText.Label(text, label.Name, label.Value);
        }

        return text.ToString();
    }
}

/// <summary>The values of one series of a <see cref="StreamMetric"/>. Callers must hold that metric's gate.</summary>
public sealed class StreamSeries
{
    private readonly double[] _bounds;
    private readonly long[] _buckets;

    internal StreamSeries(string labels, double[] bounds)
    {
        Labels = labels;
        _bounds = bounds;
        _buckets = new long[bounds.Length];
    }

    /// <summary>The rendered labels, without braces.</summary>
    public string Labels { get; }

    /// <summary>A counter's or gauge's value; a histogram's sum.</summary>
    public double Value { get; private set; }

    /// <summary>The number of a histogram's observations.</summary>
    public long Count { get; private set; }

    /// <summary>The time of the last change, in nanoseconds of the monotonic clock.</summary>
    public long ChangedAt { get; private set; }

    public void Add(double amount, long now)
    {
        Value += amount;
        ChangedAt = now;
    }

    public void Set(double value, long now)
    {
        Value = value;
        ChangedAt = now;
    }

    public void Observe(double value, long now)
    {
        for (var i = 0; i < _bounds.Length; i++)
        {
            if (value > _bounds[i]) continue;
            _buckets[i]++;
            break;
        }

        Count++;
        Add(value, now);
    }

    internal long Bucket(int index) => _buckets[index];
}
