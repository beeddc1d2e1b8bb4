using System.Buffers;
using System.Text;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Finds a phrase, a whole word or a word with wildcards, ignoring case. Thread-safe; allocates nothing per
/// line.</summary>
internal sealed class TextPattern
{
    // Characters of log lines, from the most frequent to the least. Any other character counts as rare.
    private const string Frequent = " \":e0t1sa2ri.o-nl,c3d4m56u789p/f=_gbhv";

    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    private readonly string[] _parts;
    private readonly byte[]? _ascii;
    private readonly int _anchor;
    private readonly bool _needsStart;
    private readonly bool _needsEnd;

    /// <param name="parts">The texts between wildcards; none is empty.</param>
    private TextPattern(string[] parts, bool startsWord, bool endsWord)
    {
        var text = parts[0];
        (_parts, IsWhole) = (parts, startsWord && endsWord && parts.Length == 1);
        Rune.DecodeFromUtf16(text, out var first, out _);
        Rune.DecodeLastFromUtf16(parts[^1], out var last, out _);
        (_needsStart, _needsEnd) = (startsWord && IsOfWord(first), endsWord && IsOfWord(last));
        if (!Ascii.IsValid(text)) return;
        _ascii = Encoding.ASCII.GetBytes(text);
        _anchor = Enumerable.Range(0, text.Length)
            .MaxBy(at => (uint)Frequent.IndexOf(char.ToLowerInvariant(text[at]), StringComparison.Ordinal));
    }

    /// <summary>The texts that every match contains.</summary>
    public IReadOnlyList<string> Parts => _parts;

    /// <summary>Whether the pattern is a single text without wildcards, which must stand between word
    /// boundaries.</summary>
    public bool IsWhole { get; }

    public static TextPattern CreatePhrase(string text) => new([text], startsWord: false, endsWord: false);

    /// <param name="word">A <c>*</c> matches any characters except spaces. Asterisks alone are plain text.</param>
    public static TextPattern CreateWord(string word) =>
        word.Split('*', StringSplitOptions.RemoveEmptyEntries) is [_, ..] parts
            ? new(parts, word[0] != '*', word[^1] != '*') : CreatePhrase(word);

    public bool IsIn(ReadOnlySpan<byte> line) => _ascii is null
        ? !Ascii.IsValid(line) && IsInDecoded(line)
        : HasFirstPart(line) && (_parts.Length == 1 || IsInDecoded(line));

    /// <summary>Whether the character continues a word. Scripts that put no spaces around words have a boundary at
    /// every character: Thai and Lao, Myanmar, Khmer, Chinese and Japanese, and Korean with its attached
    /// particles.</summary>
    private static bool IsOfWord(Rune rune) => (Rune.IsLetterOrDigit(rune) || rune.Value == '_')
        && rune.Value is not ((>= 0xe00 and <= 0xeff) or (>= 0x1000 and <= 0x109f) or (>= 0x1780 and <= 0x17ff)
            or (>= 0x2e80 and <= 0x9fff) or (>= 0xac00 and <= 0xfaff) or (>= 0xff66 and <= 0xffdc) or >= 0x20000);

    /// <summary>Whether the line contains the first part. Searches for the part's rarest byte first, which the
    /// processor does with vector instructions.</summary>
    private bool HasFirstPart(ReadOnlySpan<byte> line)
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
            if (MayStartAfter(before) && (_parts.Length > 1 || MayEndBefore(after))) return true;
        }

        return false;
    }

    private bool IsInDecoded(ReadOnlySpan<byte> bytes)
    {
        var rented = ArrayPool<char>.Shared.Rent(bytes.Length);
        ReadOnlySpan<char> line = rented.AsSpan(0, Encoding.UTF8.GetChars(bytes, rented));
        var isFound = false;
        for (var at = 0; !isFound && line[at..].IndexOf(_parts[0], AnyCase) is >= 0 and var skipped;)
        {
            Rune.DecodeLastFromUtf16(line[..(at + skipped)], out var before, out _);
            var rest = line[(at + skipped + _parts[0].Length)..];
            at += skipped + 1;
            if (!MayStartAfter(before)) continue;
            if (_parts.Length == 1) isFound = MayEndBefore(rest);
            else
            {
                if (rest.IndexOfAny(" \t\r\n") is >= 0 and var space) rest = rest[..space];
                isFound = HasOtherParts(rest);
                at += rest.Length; // a later start before the same space cannot match either
            }
        }

        ArrayPool<char>.Shared.Return(rented);
        return isFound;
    }

    private bool HasOtherParts(ReadOnlySpan<char> rest)
    {
        for (var part = 1; rest.IndexOf(_parts[part], AnyCase) is >= 0 and var at;)
        {
            if (part < _parts.Length - 1) rest = rest[(at + _parts[part++].Length)..];
            else if (MayEndBefore(rest[(at + _parts[part].Length)..])) return true;
            else rest = rest[(at + 1)..];
        }

        return false;
    }

    private bool MayStartAfter(Rune before) => !(_needsStart && IsOfWord(before));

    private bool MayEndBefore(Rune after) => !(_needsEnd && IsOfWord(after));

    private bool MayEndBefore(ReadOnlySpan<char> rest)
    {
        Rune.DecodeFromUtf16(rest, out var after, out _);
        return MayEndBefore(after);
    }
}
