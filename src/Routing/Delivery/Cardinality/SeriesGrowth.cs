using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>Finds the metric with the most refused series of a tenant, and its label with the most new values.
/// </summary>
/// <remarks>Not thread-safe. Times are readings of the monotonic clock.</remarks>
/// <param name="countsLabels">Whether to estimate the number of values of each label, which costs 8 KiB per
/// label.</param>
internal sealed class SeriesGrowth(bool countsLabels)
{
    private const int MetricsMax = 64;
    private const int LabelsMax = 32;

    /// <summary>The series limit problem in <c>weir status</c> names a metric only if the metric has at least 1 % of
    /// the rejected samples.</summary>
    private const int ShareDivisor = 100;

    /// <summary>The series limit problem is shown for this multiple of the longest gap between rejections, which is
    /// usually the scrape interval.</summary>
    private const double GapsShown = 2.5;

    /// <summary>The minimum time for which the series limit problem is shown. It outlasts the default scrape
    /// interval.</summary>
    private static readonly TimeSpan ShownMin = TimeSpan.FromSeconds(90);

    /// <summary>After this long without a rejected series, a flood of new series is over. Scrape intervals rarely
    /// exceed five minutes.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromMinutes(6);

    private readonly Dictionary<string, long> _refusedByMetric = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LabelSketches> _labels = new(StringComparer.Ordinal);
    private long _refused;
    private string _family = "";
    private string _name = ""; // the metric's name, or its family once several names were seen
    private bool _hasParts;
    private TimeSpan? _refusedAt;
    private TimeSpan? _familyRefusedAt;
    private TimeSpan _gap;

    public bool CountsLabels => countsLabels;

    public bool IsShown(TimeSpan now) => IsRecent(now - _refusedAt);

    public bool IsOver(TimeSpan now) => !IsShown(now) && now - _refusedAt > GapMax;

    /// <summary>Notes a batch with refused series.</summary>
    public void AddRefused(in SeriesSelection selection, TimeSpan now)
    {
        // Restart the counts if the blamed metric is no longer rejected, so that it is not blamed for other series.
        if (_family.Length > 0 && !IsRecent(now - _familyRefusedAt))
        {
            _refusedByMetric.Clear();
            _refused = 0;
        }

        var gap = now - (_refusedAt ?? now);
        if (gap > _gap && gap <= GapMax) _gap = gap;
        _refusedAt = now;
        var named = _family;
        for (var at = 0; at < selection.Samples.Length; at++)
        {
            if (selection.Samples[at].Verdict != SeriesVerdict.Refused) continue;
            var family = MetricFamilies.GetBase(selection.GetName(at));
            if (family.SequenceEqual(named)) _familyRefusedAt = now;
            Count(family);
        }

        ChooseFamily();
        if (_family != named) _familyRefusedAt = now;
    }

    /// <summary>Counts the label values of the metric with the most rejected series, also in a batch without
    /// rejections.</summary>
    public void AddLabels(in SeriesSelection selection)
    {
        if (_family.Length == 0) return;
        for (var at = 0; at < selection.Samples.Length; at++)
        {
            var verdict = selection.Samples[at].Verdict;
            var name = selection.GetName(at);
            if (verdict == SeriesVerdict.Orphaned || !MetricFamilies.GetBase(name).SequenceEqual(_family)) continue;
            _hasParts |= _name.Length > 0 && _name != name;
            _name = _hasParts ? _family : name;
            if (!countsLabels) continue;
            foreach (var label in selection.GetSeries(at).Labels) AddValue(label, verdict == SeriesVerdict.Passed);
        }
    }

    /// <summary>Reduces the counts to a quarter. Called once a minute, so that a later flood soon outweighs an earlier
    /// one.</summary>
    public void Decay()
    {
        _refused /= 4;
        foreach (var family in _refusedByMetric.Keys.ToList()) _refusedByMetric[family] /= 4;
    }

    public Fault CreateFault(FaultKind kind)
    {
        if (_name.Length == 0) return kind.Create().With("is_spread", true);
        var label = _labels.Select(one => one.Value.Estimate(one.Key)).Where(one => one.Values > 1)
            .OrderByDescending(one => one.NewValues).ThenByDescending(one => one.Values)
            .Select(one => one.Name).FirstOrDefault();
        // Replace special characters with a dot, because this regular expression is printed inside a shell command.
        var pattern = string.Concat(_name.EnumerateRunes().Select(rune =>
            rune.IsAscii && (Rune.IsLetterOrDigit(rune) || rune.Value is '_' or ':') ? (char)rune.Value : '.'));
        return kind.Create(_name).With("label", label)
            .With("pattern", _hasParts ? pattern + "(_bucket|_sum|_count)?" : pattern);
    }

    private bool IsRecent(TimeSpan? age) => age < ShownMin || age < _gap * GapsShown;

    /// <summary>Counts a rejected sample with the Misra-Gries algorithm: a metric with more than one in
    /// <see cref="MetricsMax"/> of the samples stays in the table.</summary>
    private void Count(ReadOnlySpan<char> family)
    {
        _refused++;
        var counts = _refusedByMetric.GetAlternateLookup<ReadOnlySpan<char>>();
        if (counts.TryGetValue(family, out var count) || _refusedByMetric.Count < MetricsMax)
        {
            counts[family] = count + 1;
            return;
        }

        foreach (var other in _refusedByMetric.Keys)
        {
            if (--CollectionsMarshal.GetValueRefOrNullRef(_refusedByMetric, other) <= 0) _refusedByMetric.Remove(other);
        }
    }

    private void ChooseFamily()
    {
        var current = _refusedByMetric.GetValueOrDefault(_family);
        var most = _refusedByMetric.Count > 0 ? _refusedByMetric.MaxBy(one => one.Value) : default;
        var isSpread = most.Value * ShareDivisor < _refused;
        // Blame another metric only if it has over twice the rejections, so that two similar ones do not alternate.
        var family = isSpread ? "" : most.Value > 2 * current ? most.Key : _family;
        if (family == _family) return;
        _family = family;
        _name = "";
        _hasParts = false;
        _labels.Clear();
    }

    private void AddValue(Label label, bool hasPlace)
    {
        if (label.Name == SeriesLabels.Name || MetricFamilies.IsPartLabel(label.Name)) return;
        if (!_labels.TryGetValue(label.Name, out var sketches))
        {
            if (_labels.Count == LabelsMax) return;
            _labels[label.Name] = sketches = new LabelSketches(new HyperLogLog(), new HyperLogLog());
        }

        var hash = TableHash.Of(MemoryMarshal.AsBytes(label.Value.AsSpan()), 0);
        sketches.All.Add(hash);
        if (hasPlace) sketches.Known.Add(hash);
    }

    /// <param name="Known">The label's values in admitted series.</param>
    private sealed record LabelSketches(HyperLogLog All, HyperLogLog Known)
    {
        public (string Name, long Values, long NewValues) Estimate(string name)
        {
            var values = All.Estimate();
            return (name, values, values - Known.Estimate());
        }
    }
}
