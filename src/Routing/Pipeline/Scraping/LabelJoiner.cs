using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;
using Weir.Protocol.Batches;
using Weir.Protocol.Collections;
using Weir.Protocol.Prometheus;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Routing.Pipeline.Scraping;

/// <summary>Builds the labels of a newly scraped series from its exposed labels and the target's labels, and checks
/// them against the limits.</summary>
internal sealed class LabelJoiner(LabelSets sets, LabelSet target, ScrapeRules rules)
{
    private const string Exported = "exported_";

    private readonly List<Label> _labels = [];
    private readonly List<Label> _last = [];
    private readonly List<string> _emptyNames = [];

    /// <returns>Null if the series is invalid or exceeds a limit. An empty set if a relabeling rule drops it.</returns>
    public LabelSet? Create(in ExposedSample sample, out string problem)
    {
        _last.Clear();
        _last.AddRange(_labels); // keep the previous series' labels, to reuse their strings
        _labels.Clear();
        _emptyNames.Clear();
        var reader = new SeriesReader(sample.Series);
        problem = "";
        // Without a type of its own, the sample gets the last declared one, even from another metric. Prometheus does
        // the same, and the type decides how le and quantile values are formatted.
        var type = sample.Type == MetricType.Unknown ? sample.TypeAbove : sample.Type;
        while (problem.Length == 0 && reader.TryRead()) problem = Read(reader.Name, reader.Value, type);
        if (reader.Problem.Length > 0) problem = reader.Problem;
        if (problem.Length == 0 && IndexOf(SeriesLabels.Name) < 0) problem = "it has no name";
        if (problem.Length == 0)
        {
            if (rules.AddsTypeAndUnit) AddTypeAndUnit(sample);
            AddTargetLabels();
            if (rules.MetricRules is { } more && !TryRelabel(more, out problem)) return sets.Empty;
            if (problem.Length == 0) problem = ExceededLimit();
        }

        if (problem.Length > 0)
        {
            problem = $"{problem}: {Shown(sample.Series)}";
            return null;
        }

        return sets.CreateUnlisted(CollectionsMarshal.AsSpan(_labels));
    }

    private string Read(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, MetricType type)
    {
        if (!Utf8.IsValid(name) || !Utf8.IsValid(value)) return "a label is not UTF-8";
        var isMetric = name.SequenceEqual(SeriesReader.MetricName);
        var named = isMetric ? value : name;
        if (!rules.TakesUtf8Names && !(isMetric ? MetricNames.IsLegacyMetric(named) : MetricNames.IsLegacyLabel(named)))
            return $"\"{Encoding.UTF8.GetString(named)}\" is not a name unless "
                + "metric_name_validation_scheme is \"utf8\"";
        var before = _labels.Count < _last.Count ? _last[_labels.Count] : default;
        var label = new Label(TextOf(name, before.Name), TextOf(value, before.Value));
        if (IndexOf(label.Name) >= 0) return $"the label {label.Name} occurs twice";
        // Normalize le and quantile values as Prometheus does, so that a series keeps its identity when the exposition
        // format changes.
        if ((label.Name == "le" && type is MetricType.Histogram or MetricType.GaugeHistogram)
            || (label.Name == "quantile" && type == MetricType.Summary))
        {
            if (SampleNumber.TryParse(value, out var bound)) label = label with { Value = Bound(bound) };
        }

        if (label.Value.Length > 0) _labels.Add(label);
        else _emptyNames.Add(label.Name);
        return "";
    }

    private static string TextOf(ReadOnlySpan<byte> text, string? before)
    {
        if (before is not null && Ascii.Equals(text, before)) return before;
        if (!text.Contains((byte)'\\')) return Encoding.UTF8.GetString(text);
        var plain = BufferPool.Rent(text.Length);
        var result = Encoding.UTF8.GetString(plain, 0, SeriesReader.Unescape(text, plain));
        BufferPool.Return(plain);
        return result;
    }

    private static string Bound(double number)
    {
        if (double.IsNaN(number)) return "NaN";
        if (double.IsInfinity(number)) return number > 0 ? "+Inf" : "-Inf";
        if (number == 0) return "0.0"; // includes negative zero
        var bound = GoNumber.Shortest(number, plainMax: 6);
        return bound.AsSpan().IndexOfAny('.', 'e') < 0 ? bound + ".0" : bound;
    }

    private void AddTypeAndUnit(in ExposedSample sample)
    {
        if (sample.Type != MetricType.Unknown)
            Set("__type__", sample.Type.ToString().ToLowerInvariant());
        if (!sample.Unit.IsEmpty) Set("__unit__", Encoding.UTF8.GetString(sample.Unit));
    }

    private void AddTargetLabels()
    {
        var exposed = _labels.Count;
        foreach (var label in target.Labels)
        {
            // A Pushgateway and /federate write instance="" to keep the target's label off a series.
            if (rules.HonorsLabels && _emptyNames.Contains(label.Name)) continue;
            var at = IndexOf(label.Name);
            if (at < 0 || at >= exposed)
            {
                _labels.Add(label);
            }
            else if (!rules.HonorsLabels)
            {
                var name = Exported + label.Name;
                while (IndexOf(name) >= 0 || target.TryGet(name, out _)) name = Exported + name;
                _labels.Add(new Label(name, _labels[at].Value));
                _labels[at] = label;
            }
        }
    }

    /// <returns>False if the rules drop the series.</returns>
    private bool TryRelabel(RelabelRules more, out string problem)
    {
        problem = "";
        if (more.Apply(_labels.ToDictionary(label => label.Name, label => label.Value)) is not { Count: > 0 } changed)
            return false;
        _labels.Clear();
        _labels.AddRange(changed.Select(label => new Label(label.Key, label.Value)));
        if (!changed.TryGetValue(SeriesLabels.Name, out var metric)) problem = "relabelling removed its name";
        else if (!rules.TakesUtf8Names && !(MetricNames.IsLegacyMetric(Encoding.UTF8.GetBytes(metric))
            && changed.Keys.All(name => MetricNames.IsLegacyLabel(Encoding.UTF8.GetBytes(name)))))
            problem = "relabelling produced a name with characters other than letters, digits and underscores";
        return true;
    }

    private string ExceededLimit()
    {
        if (rules.LabelLimit > 0 && _labels.Count > rules.LabelLimit)
            return $"label_limit exceeded: {_labels.Count} labels, the limit is {rules.LabelLimit}";
        foreach (var (name, value) in _labels)
        {
            if (IsAbove(name, rules.LabelNameLengthLimit))
                return $"label_name_length_limit exceeded: {name} has more than {rules.LabelNameLengthLimit} bytes";
            if (IsAbove(value, rules.LabelValueLengthLimit))
                return $"label_value_length_limit exceeded: {name} has more than {rules.LabelValueLengthLimit} bytes";
        }

        return "";
    }

    private static bool IsAbove(string text, long limit) => limit > 0 && Encoding.UTF8.GetByteCount(text) > limit;

    private void Set(string name, string value)
    {
        var at = IndexOf(name);
        if (at < 0) _labels.Add(new Label(name, value));
        else _labels[at] = new Label(name, value);
    }

    private int IndexOf(string name)
    {
        for (var i = 0; i < _labels.Count; i++)
            if (_labels[i].Name == name) return i;
        return -1;
    }

    private static string Shown(ReadOnlySpan<byte> series) =>
        Encoding.UTF8.GetString(series.Length > 100 ? series[..100] : series);
}
