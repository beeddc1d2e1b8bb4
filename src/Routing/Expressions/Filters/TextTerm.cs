using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Filters;

/// <summary>A word or phrase of a filter. It is searched for in the stored line and in its
/// <see cref="PlainText"/>. Thread-safe; allocates nothing per line.</summary>
internal sealed class TextTerm(TextPattern[] alternatives, bool isNegated)
{
    /// <summary>The pattern that every matching line contains; null when there is no single one.</summary>
    public TextPattern? Required => !isNegated && alternatives is [var only] ? only : null;

    /// <summary>Every matching line contains one of these; empty for a negated term.</summary>
    public IReadOnlyList<TextPattern> AnyOf => isNegated ? [] : alternatives;

    /// <summary>Splits <c>error|fatal</c>. With an empty alternative, as in <c>a||b</c>, the bars are text.</summary>
    public static string[] SplitAlternatives(string word) =>
        word.Split('|') is var parts && parts.Contains("") ? [word] : parts;

    public bool IsMatch(ReadOnlySpan<byte> line) =>
        (IsIn(line) || (PlainText.MayDiffer(line) && IsInPlainText(line))) != isNegated;

    private bool IsInPlainText(ReadOnlySpan<byte> line)
    {
        using var uncoloured = PlainText.StripColours(line);
        if (uncoloured.IsChanged && IsIn(uncoloured.Bytes)) return true;
        using var unescaped = PlainText.Unescape(uncoloured.Bytes);
        return unescaped.IsChanged && IsIn(unescaped.Bytes);
    }

    private bool IsIn(ReadOnlySpan<byte> text)
    {
        foreach (var alternative in alternatives)
            if (alternative.IsIn(text)) return true;
        return false;
    }
}
