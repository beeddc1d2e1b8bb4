using System.Text;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>The compiled forms of a pattern, and the facts that decide how to match it. Computed once, and shared by
/// all threads.</summary>
internal sealed class PatternPlan
{
    public PatternPlan(PatternNode node, int boundsEach)
    {
        BoundsEach = boundsEach;
        Forward = PatternCompiler.Compile(node, isReversed: false);
        if ((long)Forward.Instructions.Length * boundsEach > PatternCompiler.BoundCellsMax)
            throw new PatternException("expression too large for so many groups: write (?:…) where none is needed");
        Reversed = PatternCompiler.Compile(node, isReversed: true);
        var items = Flatten(node).ToArray();
        IsAnchored = items is [PatternNode.Assertion { Look: Look.TextStart }, ..];
        Required = LongestText(items, out var isFirst, out var length);
        IsPlainText = length == items.Length && items.Length > 0;
        Prefix = isFirst ? Required : [];
        OnePass = OnePassMatcher.TryCreate(Forward, boundsEach, out var onePass) ? onePass : null;
    }

    public PatternProgram Forward { get; }

    public PatternProgram Reversed { get; }

    public int BoundsEach { get; }

    /// <summary>Whether a match can begin only at the start of the text.</summary>
    public bool IsAnchored { get; }

    /// <summary>The longest run of literal characters outside repeats and alternations, as UTF-8. Every match contains
    /// it. Empty if the pattern has no such run.</summary>
    public byte[] Required { get; }

    /// <summary><see cref="Required"/>, if every match begins with it; otherwise empty.</summary>
    public byte[] Prefix { get; }

    /// <summary>Whether the pattern is just the literal <see cref="Required"/>, so that a plain search finds the
    /// match.</summary>
    public bool IsPlainText { get; }

    public OnePassMatcher? OnePass { get; }

    /// <summary>Lists the nodes that every match passes through, in order. Repeats and alternations are not
    /// expanded.</summary>
    private static IEnumerable<PatternNode> Flatten(PatternNode node) => node switch
    {
        PatternNode.Sequence sequence => sequence.Items.SelectMany(Flatten),
        PatternNode.Group group => Flatten(group.Item),
        PatternNode.Empty => [],
        _ => [node],
    };

    private static byte[] LongestText(PatternNode[] items, out bool isFirst, out int length)
    {
        var best = 0;
        length = 0;
        for (var start = 0; start < items.Length;)
        {
            var end = start;
            while (end < items.Length && SingleOf(items[end]) >= 0) end++;
            if (end - start > length) (best, length) = (start, end - start);
            start = end + 1;
        }

        isFirst = best == 0 && length > 0;
        return Encoding.UTF8.GetBytes(string.Concat(items.Skip(best).Take(length)
            .Select(item => char.ConvertFromUtf32(SingleOf(item)))));
    }

    /// <summary>Returns the single code point that a node matches, or -1. U+FFFD gives -1, because it also matches
    /// invalid UTF-8.</summary>
    private static int SingleOf(PatternNode node) =>
        node is PatternNode.Set { Ranges.Single: var single } && single != 0xFFFD && Rune.IsValid(single) ? single : -1;
}

/// <summary>The mutable state for matching one pattern: the automata built so far, and work buffers. Used by one thread
/// at a time.</summary>
internal sealed class PatternScratch(PatternPlan plan)
{
    private StartFilter? _filter;
    private LazyAutomaton? _ends;
    private LazyAutomaton? _starts;
    private BacktrackMatcher? _backtrack;
    private ThreadMatcher? _threads;

    // Whether the last match began at the first possible position, and was most of the text. The lines of a source
    // are alike, so the next one probably is too, and the automata would only confirm that.
    private bool _expectsWholeMatch;

    public Utf8Repair Repair { get; } = new();

    /// <param name="text">Valid UTF-8.</param>
    /// <param name="from">The earliest offset at which a match may begin. Only assertions see the text before
    /// it.</param>
    /// <param name="bounds">Receives the bounds. Empty to test only for a match, of length 2 for the whole match, or of
    /// full length for all groups.</param>
    public bool TryMatch(ReadOnlySpan<byte> text, int from, Span<int> bounds)
    {
        if (plan.IsAnchored)
        {
            if (from > 0) return false;
            if (bounds.Length > 0 && plan.OnePass != null) return plan.OnePass.TryMatch(text, 0, text.Length, bounds);
        }
        else
        {
            var at = text[from..].IndexOf(plan.Required);
            if (at >= 0 && plan.Prefix.Length == 0)
                at = (_filter ??= new StartFilter(plan.Forward)).FindCandidate(text[from..]);
            if (at < 0) return false;
            from += at;
        }

        var wantsGroups = bounds.Length > 2;
        if (wantsGroups && _expectsWholeMatch && _backtrack?.Suits(text.Length - from) == true)
        {
            var isFound = _backtrack.TryMatch(text, from, text.Length, bounds);
            _expectsWholeMatch = isFound && IsMostOf(text, bounds);
            if (isFound || plan.IsAnchored) return isFound;
        }

        _ends ??= new LazyAutomaton(plan.Forward, isUnanchored: !plan.IsAnchored, isLongest: false);
        var end = _ends.FindEnd(text, from, isAnyEnough: bounds.Length == 0);
        if (end < 0 || bounds.Length == 0) return end >= 0;
        var start = from;
        if (!plan.IsAnchored)
        {
            _starts ??= new LazyAutomaton(plan.Reversed, isUnanchored: false, isLongest: true);
            start = _starts.FindStart(text, from, end);
        }

        bounds[0] = start;
        bounds[1] = end;
        if (bounds.Length == 2) return true;
        if (plan.OnePass != null) return plan.OnePass.TryMatch(text, start, end, bounds);
        _backtrack ??= new BacktrackMatcher(plan.Forward);
        _expectsWholeMatch = start == from && IsMostOf(text, bounds);
        if (_backtrack.Suits(end - start)) return _backtrack.TryMatch(text, start, end, bounds);
        return (_threads ??= new ThreadMatcher(plan.Forward, plan.BoundsEach)).TryMatch(text, start, end, bounds);
    }

    private static bool IsMostOf(ReadOnlySpan<byte> text, Span<int> bounds) => bounds[1] - bounds[0] > text.Length / 4;
}
