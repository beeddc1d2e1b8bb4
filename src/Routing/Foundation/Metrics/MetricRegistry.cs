using System.Collections.Concurrent;
using System.Text;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>All metrics of a node and their rendering in the Prometheus text format 0.0.4.</summary>
public sealed class MetricRegistry
{
    private const int PartCharacters = 16 * 1024;

    private readonly ConcurrentDictionary<string, MetricFamily> _families = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _aliases = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<object, Action> _collectors = new();
    private readonly List<StreamMetric> _streams = [];
    private readonly Lock _rendering = new();
    private int _typeChanges;

    /// <param name="help">One line: what is counted, in what unit.</param>
    public MetricFamily Counter(string name, string help, params string[] labelNames) =>
        Family(name, help, MetricKind.Counter, [], labelNames);

    public MetricFamily Gauge(string name, string help, params string[] labelNames) =>
        Family(name, help, MetricKind.Gauge, [], labelNames);

    /// <summary>Registers a metric without a type. Used for Alloy's metrics whose names break the naming rules for
    /// their type: dashboards need the name, and tools such as promtool check names by type.</summary>
    public MetricFamily Untyped(string name, string help, params string[] labelNames) =>
        Family(name, help, MetricKind.Untyped, [], labelNames);

    /// <param name="bounds">The upper bounds of the buckets, ascending. The +Inf bucket is added when the metric is
    /// rendered.</param>
    public MetricFamily Histogram(string name, string help, double[] bounds, params string[] labelNames) =>
        Family(name, help, MetricKind.Histogram, bounds, labelNames);

    /// <summary>Also renders a metric under a second name, which dashboards of other software expect. Has no effect
    /// while the metric does not exist.</summary>
    public void Alias(string name, string alias) => _aliases[alias] = name;

    /// <summary>Forgets the series of all metrics whose values of these two labels are among the pairs.</summary>
    public void RemoveSeries(string first, string second, IReadOnlySet<(string First, string Second)> pairs)
    {
        foreach (var family in _families.Values) family.Remove(first, second, pairs);
    }

    public void Remove(string name) => _families.TryRemove(name, out _);

    /// <summary>Runs <paramref name="refresh"/> before each rendering, for gauges that are computed on
    /// demand.</summary>
    /// <returns>A registration. Disposing of it stops the calls.</returns>
    public IDisposable OnCollect(Action refresh)
    {
        var registration = new Registration(this);
        _collectors[registration] = refresh;
        return registration;
    }

    /// <summary>The sum over all series of a metric; 0 while there is none of that name.</summary>
    public double Sum(string name)
    {
        if (_families.TryGetValue(name, out var family)) return family.Series.Sum(series => series.Value);
        lock (_streams) return _streams.Where(metric => metric.Name == name).Sum(metric => metric.Sum());
    }

    /// <summary>Registers a metric, so that it is rendered from now on.</summary>
    /// <param name="problem">On failure, says that the name is reserved or is used by another type of metric.</param>
    public bool TryAdd(StreamMetric metric, out string problem)
    {
        problem = "";
        lock (_streams)
        {
            var other = _streams.Find(other =>
                other.Name == metric.Name && other.Kind != metric.Kind && other.Component != metric.Component);
            if (other is not null && Volatile.Read(ref _typeChanges) == 0)
                problem = $"the metric {metric.Name} is already a {MetricText.NameOf(other.Kind)} of {other.Component}";
            else if (_families.ContainsKey(metric.Name) || _aliases.ContainsKey(metric.Name))
                problem = $"the metric {metric.Name} is reserved by Weir";
            else _streams.Add(metric);
        }

        return problem.Length == 0;
    }

    /// <summary>Until the result is disposed, a name may have two types, of which the older one is rendered. A reload
    /// needs that while it changes the components that share a metric.</summary>
    internal IDisposable AllowTypeChanges()
    {
        Interlocked.Increment(ref _typeChanges);
        return new TypeChange(this);
    }

    public void Remove(StreamMetric metric)
    {
        lock (_streams) _streams.Remove(metric);
    }

    public string Render() => string.Concat(RenderParts(part => part));

    /// <summary>Renders the metrics page as UTF-8, in small parts. With thousands of files the page has megabytes, and
    /// a single string would need five times as much memory.</summary>
    internal List<byte[]> RenderParts() => RenderParts<byte[]>(Encoding.UTF8.GetBytes);

    private List<T> RenderParts<T>(Func<string, T> encode)
    {
        var (text, parts) = (new StringBuilder(PartCharacters), new List<T>());
        // Only one rendering runs at a time, because the OnCollect callbacks keep state between calls.
        lock (_rendering)
        {
            foreach (var refresh in _collectors.Values) refresh();
            foreach (var family in _families.Values.OrderBy(family => family.Name, StringComparer.Ordinal))
                Render(family, family.Name, text, EndPart);
            foreach (var (alias, name) in _aliases.OrderBy(pair => pair.Key, StringComparer.Ordinal))
                if (_families.TryGetValue(name, out var family)) Render(family, alias, text, EndPart);
            RenderStreams(text);
        }

        EndPart();
        return parts;

        void EndPart()
        {
            parts.Add(encode(text.ToString()));
            text.Clear();
        }
    }

    private void RenderStreams(StringBuilder text)
    {
        StreamMetric[] streams;
        lock (_streams)
        {
            streams =
            [
                .. _streams.GroupBy(metric => metric.Name)
                    .SelectMany(named => named.Where(metric => metric.Kind == named.First().Kind)),
            ];
        }

        Array.Sort(streams, static (a, b) =>
            string.CompareOrdinal(a.Name, b.Name) is not 0 and var byName ? byName
                : string.CompareOrdinal(a.Component, b.Component));
        for (var i = 0; i < streams.Length; i++)
        {
            // Components may share a metric name, but the format allows only one HELP and TYPE header for it.
            if (i == 0 || streams[i].Name != streams[i - 1].Name)
                MetricText.Head(text, streams[i].Name, streams[i].Help, streams[i].Kind);
            streams[i].Render(text);
        }
    }

    private MetricFamily Family(string name, string help, MetricKind kind, double[] bounds, string[] labelNames) =>
        _families.GetOrAdd(name, _ => new MetricFamily(name, help, kind, bounds, labelNames));

    /// <param name="name">The family's name, or an alias.</param>
    private static void Render(MetricFamily family, string name, StringBuilder text, Action endPart)
    {
        var scratch = new StringBuilder();
        MetricText.Head(text, name, family.Help, family.Kind);
        foreach (var metric in family.Series)
        {
            var labels = LabelsOf(family, metric, scratch);
            if (family.Kind == MetricKind.Histogram) RenderHistogram(family, name, metric, labels, text);
            else MetricText.Sample(text, name, "", labels, null, metric.Value);
            if (text.Length >= PartCharacters) endPart();
        }
    }

    private static void RenderHistogram(
        MetricFamily family, string name, Metric metric, string labels, StringBuilder text)
    {
        var cumulative = 0L;
        for (var i = 0; i < family.Bounds.Length; i++)
        {
            cumulative += metric.Bucket(i);
            MetricText.Sample(text, name, "_bucket", labels, MetricText.Number(family.Bounds[i]), cumulative);
        }

        // The count is updated separately from the buckets, and must never be rendered below their sum.
        var count = Math.Max(metric.Count, cumulative);
        MetricText.Sample(text, name, "_bucket", labels, "+Inf", count);
        MetricText.Sample(text, name, "_sum", labels, null, metric.Value);
        MetricText.Sample(text, name, "_count", labels, null, count);
    }

    private static string LabelsOf(MetricFamily family, Metric metric, StringBuilder text)
    {
        text.Clear();
        for (var i = 0; i < family.LabelNames.Count; i++)
        {
            if (i > 0) text.Append(',');
            MetricText.Label(text, family.LabelNames[i], metric.LabelValues[i]);
        }

        return text.ToString();
    }

    private sealed class TypeChange(MetricRegistry registry) : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref registry._typeChanges);
    }

    private sealed class Registration(MetricRegistry registry) : IDisposable
    {
        public void Dispose() => registry._collectors.TryRemove(this, out _);
    }
}
