using System.Collections.Concurrent;

namespace Weir.Routing.Foundation.Metrics;

/// <summary>A named metric, with one series for each combination of label values.</summary>
/// <remarks>Look a series up once with <see cref="With"/> and keep it. Each update is then a single interlocked
/// addition.</remarks>
public sealed class MetricFamily
{
    private readonly ConcurrentDictionary<string[], Metric> _series = new(new LabelValuesComparer());
    private readonly string[] _labelNames;

    internal MetricFamily(string name, string help, MetricKind kind, double[] bounds, string[] labelNames)
    {
        Name = name;
        Help = help;
        Kind = kind;
        Bounds = bounds;
        _labelNames = labelNames;
    }

    public string Name { get; }
    public string Help { get; }
    public MetricKind Kind { get; }
    public IReadOnlyList<string> LabelNames => _labelNames;
    internal double[] Bounds { get; }

    /// <summary>Another family with the same label names. If it is set, this family renders one series for each series
    /// of that family. Series that were never used in this family are rendered as 0, and take no memory.</summary>
    internal MetricFamily? ShownWith { get; set; }

    public IEnumerable<Metric> Series => ShownWith is null ? _series.Values
        : ShownWith._series.Keys.Select(values => _series.GetValueOrDefault(values) ?? new Metric(values, Bounds));

    /// <param name="labelValues">One for each label name, in their order.</param>
    public Metric With(params string[] labelValues)
    {
        if (labelValues.Length != LabelNames.Count)
            throw new ArgumentException($"{Name} has {LabelNames.Count} labels, not {labelValues.Length}");
        return _series.TryGetValue(labelValues, out var known) ? known : GetOrAdd([.. labelValues]);
    }

    /// <summary>Like <see cref="With"/>, but keeps the array, so that families can share one.</summary>
    /// <param name="labelValues">Must not change afterwards.</param>
    internal Metric GetOrAdd(string[] labelValues) =>
        _series.GetOrAdd(labelValues, static (values, bounds) => new Metric(values, bounds), Bounds);

    /// <summary>Removes the series whose values for these two labels are among the pairs. Does nothing if the family
    /// lacks either label.</summary>
    internal void Remove(string first, string second, IReadOnlySet<(string First, string Second)> pairs)
    {
        var (firstPlace, secondPlace) = (Array.IndexOf(_labelNames, first), Array.IndexOf(_labelNames, second));
        if (firstPlace < 0 || secondPlace < 0) return;
        foreach (var (key, series) in _series)
        {
            if (pairs.Contains((series.LabelValues[firstPlace], series.LabelValues[secondPlace])))
                _series.TryRemove(key, out _);
        }
    }

    /// <summary>Removes a series, for example after its component was removed.</summary>
    public void Remove(params string[] labelValues) => _series.TryRemove(labelValues, out _);

    /// <summary>Compares arrays of label values directly. A joined string key would repeat the path of a file for each
    /// of its series.</summary>
    private sealed class LabelValuesComparer : IEqualityComparer<string[]>
    {
        public bool Equals(string[]? x, string[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode(string[] obj)
        {
            var hash = 0;
            foreach (var value in obj) hash = hash * 31 + StringComparer.Ordinal.GetHashCode(value);
            return hash;
        }
    }
}
