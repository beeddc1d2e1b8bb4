using System.Numerics;

namespace Weir.Routing.Expressions.Grouping;

/// <summary>Groups templates by their keywords, in bounded memory. Not thread-safe.</summary>
/// <remarks>When the table is full, it merges patterns that differ only in variables and evicts the lightest ones into
/// <see cref="Other"/>. It remembers the variables, so later lines go straight to the merged pattern.</remarks>
internal sealed class PatternTable
{
    public const int PatternsMax = 4096;

    private const int RulesMax = 4 * PatternsMax;

    /// <summary>A limit on the combinations of variable word positions that are remembered for templates of one length.
    /// Each is tried for a line that matches no pattern. Single positions are exempt.</summary>
    private const int PositionSetsMax = 64;

    private const int MergeRoundsMax = 8;

    /// <summary>After an eviction, this many lines that find the table full are counted as "other" before the next
    /// eviction. This limits the cost of random text.</summary>
    private const int OverflowsMin = 4 * PatternsMax;

    private readonly Dictionary<ulong, Pattern> _patterns = [];

    // The keyword positions that were found to be variables, with the order of their discovery. If several apply to a
    // line, the earliest is used, as when the patterns were merged.
    private readonly Dictionary<Variables, int> _rules = [];
    private readonly List<ulong>?[] _positionsByLength = new List<ulong>?[Template.KeywordsMax + 1];
    private readonly ulong[] _hashes = new ulong[Template.KeywordsMax];
    private readonly TemplateUnion _union = new();
    private readonly VariableFinder _finder = new();
    private int _overflowsLeft;

    /// <summary>Counts the lines that have no pattern of their own.</summary>
    public Pattern Other { get; } = new();

    /// <param name="template">The line's template, which this method overwrites.</param>
    /// <returns>The pattern in which to count the line; valid until the next call.</returns>
    public Pattern Add(Span<byte> template)
    {
        var pattern = Resolve(ref template, out var key);
        if (pattern is null && _patterns.Count >= PatternsMax)
        {
            if (_overflowsLeft-- > 0) return Other;
            Merge();
            _overflowsLeft = Evict(PatternsMax * 3 / 4) ? OverflowsMin : 0;
            pattern = Resolve(ref template, out key);
        }

        return Include(pattern, key, template);
    }

    /// <param name="template">The line's template, which this method overwrites.</param>
    /// <returns>Null if the template's lines are counted in <see cref="Other"/>.</returns>
    public Pattern? Find(Span<byte> template) => Resolve(ref template, out _);

    /// <summary>Merges the patterns, moves those beyond the limit to <see cref="Other"/>, and lists the rest with the
    /// most bytes first.</summary>
    public List<Pattern> Complete(int limit = PatternsMax)
    {
        Merge();
        Evict(limit);
        return [.. _patterns.Values.OrderByDescending(one => one.Bytes).ThenBy(one => one.Key)];
    }

    private Pattern Include(Pattern? pattern, ulong key, ReadOnlySpan<byte> template)
    {
        if (pattern is null) return _patterns[key] = new Pattern { Key = key, Template = template.ToArray() };
        pattern.Template = _union.Widen(pattern.Template, template);
        return pattern;
    }

    private Pattern? Resolve(ref Span<byte> template, out ulong key)
    {
        while (true)
        {
            var words = Template.HashKeywords(template, _hashes);
            if (_patterns.TryGetValue(key = Template.GetKey(words), out var pattern)) return pattern;
            if (_positionsByLength[words.Length] is not { } known) return null;
            var (earliest, chosen) = (int.MaxValue, 0UL);
            foreach (var positions in known)
            {
                if (_rules.TryGetValue(new(Template.GetKey(words, positions), positions), out var order)
                    && order < earliest) (earliest, chosen) = (order, positions);
            }

            if (chosen == 0 || (chosen & VariableFinder.ClassifyKeywords(template).Fixed) != 0) return null;
            template = Template.Demote(template, chosen);
        }
    }

    private void Merge()
    {
        var hasMerged = true;
        for (var round = 0; hasMerged && round < MergeRoundsMax; round++)
        {
            hasMerged = false;
            foreach (var (variables, members) in _finder.Find(_patterns))
            {
                if (!TryAddRule(variables, Template.HashKeywords(members[0].Template, _hashes).Length)) continue;
                hasMerged = true;
                foreach (var member in members)
                {
                    _patterns.Remove(member.Key);
                    var template = Template.Demote(member.Template, variables.Positions);
                    Include(Resolve(ref template, out var key), key, template).AddCounts(member);
                }
            }
        }
    }

    private bool TryAddRule(Variables variables, int keywords)
    {
        if (_rules.Count >= RulesMax) return false;
        var known = _positionsByLength[keywords] ??= [];
        if (!known.Contains(variables.Positions))
        {
            if (known.Count >= PositionSetsMax && !BitOperations.IsPow2(variables.Positions)) return false;
            known.Add(variables.Positions);
        }

        _rules.TryAdd(variables, _rules.Count);
        return true;
    }

    /// <returns>Whether any pattern was evicted.</returns>
    private bool Evict(int kept)
    {
        if (_patterns.Count <= kept) return false;
        var ranked = _patterns.Values.OrderByDescending(one => one.Weight).ThenBy(one => one.Key).ToList();
        foreach (var pattern in ranked.Skip(kept))
        {
            _patterns.Remove(pattern.Key);
            Other.AddCounts(pattern);
        }

        return true;
    }
}
