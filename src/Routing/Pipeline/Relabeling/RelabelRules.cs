using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary>An ordered list of relabeling rules. Components export it as <c>rules</c>, and accept it as
/// <c>relabel_rules</c>.</summary>
/// <remarks>Immutable and thread-safe. Two instances are equal if their rules are equal.</remarks>
public sealed class RelabelRules : IEquatable<RelabelRules>
{
    public static readonly RelabelRules Empty = new([]);

    /// <summary>A map that has grown beyond this many labels is not reused, because clearing it is slow.</summary>
    private const int ReusedLabelsMax = 256;

    // The map on which the rules work. It is reused, because a first scrape relabels all its series at once.
    [ThreadStatic]
    private static Dictionary<string, string>? _reused;

    private readonly RuleOptions[] _options;
    private readonly RelabelRule[] _rules;

    /// <exception cref="ComponentException">A regular expression is invalid.</exception>
    public RelabelRules(IEnumerable<RuleOptions> rules)
    {
        _options = [.. rules];
        _rules = Array.ConvertAll(_options, options => new RelabelRule(options));
    }

    public int Count => _rules.Length;

    internal IReadOnlyList<RuleOptions> Options => _options;

    /// <summary>Applies the rules to a label set. This allocates, so callers should cache the results for lines
    /// (<see cref="RelabelCache"/>).</summary>
    /// <returns>The new labels, or null if a rule drops this label set.</returns>
    public LabelSet? Apply(LabelSet labels, LabelSets sets)
    {
        if (_rules.Length == 0) return labels;
        var changed = _reused ??= new Dictionary<string, string>(StringComparer.Ordinal);
        changed.Clear();
        foreach (var (name, value) in labels.Labels) changed[name] = value;
        var isKept = TryApply(changed);
        if (changed.Capacity > ReusedLabelsMax) _reused = null;
        return isKept ? sets.Replace(labels, changed) : null;
    }

    /// <returns>The labels of a target after the rules; null when a rule drops it.</returns>
    public IReadOnlyDictionary<string, string>? Apply(IReadOnlyDictionary<string, string> target)
    {
        if (_rules.Length == 0) return target;
        var changed = new Dictionary<string, string>(target.Count, StringComparer.Ordinal);
        foreach (var (name, value) in target)
            if (value.Length > 0) changed[name] = value;

        // The mark of a stopped container is hidden from the rules, so that they can neither copy it into a label nor
        // remove it, as labelkeep would.
        var isStopped = changed.Remove(StoppedTargets.Label);
        if (!TryApply(changed)) return null;
        return isStopped ? StoppedTargets.Mark(changed) : changed;
    }

    /// <summary>Whether the result of the rules may depend on the value of this label. A source with many labels uses
    /// this to omit those that no rule reads.</summary>
    public bool Reads(string name)
    {
        foreach (var rule in _rules)
            if (rule.Reads(name)) return true;
        return false;
    }

    public bool Equals(RelabelRules? other) =>
        ReferenceEquals(this, other) || (other is not null && _options.AsSpan().SequenceEqual(other._options));

    public override bool Equals(object? obj) => Equals(obj as RelabelRules);

    public override int GetHashCode() => _options.Length == 0 ? 0 : _options[0].GetHashCode() + _options.Length;

    private bool TryApply(Dictionary<string, string> labels)
    {
        foreach (var rule in _rules)
            if (!rule.TryApply(labels)) return false;
        return true;
    }
}
