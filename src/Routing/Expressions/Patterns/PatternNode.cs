namespace Weir.Routing.Expressions.Patterns;

/// <summary>The kinds of zero-width assertions.</summary>
internal enum Look : byte { TextStart, TextEnd, LineStart, LineEnd, WordBoundary, NoWordBoundary }

/// <summary>A node in the syntax tree of a regular expression. Flags such as <c>(?i)</c> are not stored, because the
/// parser has already applied them to the nodes.</summary>
internal abstract record PatternNode
{
    /// <summary>Matches the empty text everywhere.</summary>
    public sealed record Empty : PatternNode;

    /// <summary>One code point of a set; an empty set never matches.</summary>
    public sealed record Set(RuneRanges Ranges) : PatternNode;

    public sealed record Assertion(Look Look) : PatternNode;

    public sealed record Sequence(IReadOnlyList<PatternNode> Items) : PatternNode;

    /// <summary>An alternation. The first alternative that matches wins.</summary>
    public sealed record Choice(IReadOnlyList<PatternNode> Items) : PatternNode;

    /// <param name="Most">The maximum count, or -1 for no limit.</param>
    public sealed record Repeat(PatternNode Item, int Least, int Most, bool IsGreedy) : PatternNode;

    /// <param name="Index">The group's number, counted from 1 in the order of the opening parentheses.</param>
    public sealed record Group(PatternNode Item, int Index) : PatternNode;
}

/// <summary>A regular expression is invalid. The message says why and where.</summary>
internal sealed class PatternException(string reason) : Exception($"error parsing regexp: {reason}")
{
    public PatternException(string reason, string excerpt, int offset)
        : this($"{reason}: `{excerpt}` at offset {offset}")
    {
    }
}
