using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Filters;

/// <summary>A word or a phrase that a line has, or has not, in any case. Any thread; allocates nothing.</summary>
internal sealed class TextTerm
{
    // From the most frequent in log lines to the least; what is not here counts as rare.
    private const string Frequent = " \":e0t1sa2ri.o-nl,c3d4m56u789p/f=_gbhv";

    private readonly byte[]? _ascii;
    private readonly int _anchor;
    private readonly bool _needsStart;
    private readonly bool _needsEnd;

    /// <param name="text">Not empty.</param>
    /// <param name="isWhole">No letter, digit or underscore may go on with it on either side.</param>
    public TextTerm(string text, bool isWhole, bool isNegated)
    {
        (Text, IsWhole, IsNegated) = (text, isWhole, isNegated);
        Rune.DecodeFromUtf16(text, out var first, out _);
        Rune.DecodeLastFromUtf16(text, out var last, out _);
        (_needsStart, _needsEnd) = (isWhole && IsOfWord(first), isWhole && IsOfWord(last));
        if (!Ascii.IsValid(text)) return;
        _ascii = Encoding.ASCII.GetBytes(text);
        _anchor = Enumerable.Range(0, text.Length)
            .MaxBy(at => (uint)Frequent.IndexOf(char.ToLowerInvariant(text[at]), StringComparison.Ordinal));
    }

    public string Text { get; }

    public bool IsWhole { get; }

    public bool IsNegated { get; }

    /// <summary>What words are made of. Bytes that are no UTF-8 part words.</summary>
    public static bool IsOfWord(Rune rune) => Rune.IsLetterOrDigit(rune) || rune.Value == '_';

    public bool IsMatch(ReadOnlySpan<byte> line) => (_ascii is null ? IsInDecoded(line) : IsIn(line)) != IsNegated;

    /// <summary>Looks for its rarest byte, which the processor does many at a time.</summary>
    private bool IsIn(ReadOnlySpan<byte> line)
    {
        var text = _ascii.AsSpan();
        var sought = (char)text[_anchor];
        var (lower, upper) = ((byte)char.ToLowerInvariant(sought), (byte)char.ToUpperInvariant(sought));
        for (var at = 0; at + text.Length <= line.Length; at++)
        {
            var skipped = line.Slice(at + _anchor, line.Length - text.Length - at + 1).IndexOfAny(lower, upper);
            if (skipped < 0) return false;
            at += skipped;
            if (!Ascii.EqualsIgnoreCase(line.Slice(at, text.Length), text)) continue;
            Rune.DecodeLastFromUtf8(line[..at], out var before, out _);
            Rune.DecodeFromUtf8(line[(at + text.Length)..], out var after, out _);
            if (StandsAlone(before, after)) return true;
        }

        return false;
    }

    private bool IsInDecoded(ReadOnlySpan<byte> bytes)
    {
        if (Ascii.IsValid(bytes)) return false;
        var rented = ArrayPool<char>.Shared.Rent(bytes.Length);
        ReadOnlySpan<char> line = rented.AsSpan(0, Encoding.UTF8.GetChars(bytes, rented));
        var isFound = false;
        for (var at = 0; !isFound && line[at..].IndexOf(Text, StringComparison.OrdinalIgnoreCase) is >= 0 and var skip;)
        {
            Rune.DecodeLastFromUtf16(line[..(at + skip)], out var before, out _);
            Rune.DecodeFromUtf16(line[(at + skip + Text.Length)..], out var after, out _);
            isFound = StandsAlone(before, after);
            at += skip + 1;
        }

        ArrayPool<char>.Shared.Return(rented);
        return isFound;
    }

    private bool StandsAlone(Rune before, Rune after) =>
        !(_needsStart && IsOfWord(before)) && !(_needsEnd && IsOfWord(after));
}
