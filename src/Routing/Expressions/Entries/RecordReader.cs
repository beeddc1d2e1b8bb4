using System.Buffers;

namespace Weir.Routing.Expressions.Entries;

/// <summary>Reads the members of one JSON object, or the pairs of logfmt, in place. It accepts truncated text, and
/// stops where the text is malformed.</summary>
internal ref struct RecordReader(ReadOnlySpan<byte> text)
{
    public static readonly SearchValues<byte> KeyBytes =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-@/"u8);

    private static readonly SearchValues<byte> NestingBytes = SearchValues.Create("{}[]\""u8);

    private readonly ReadOnlySpan<byte> _text = text;
    private int _at;

    public ReadOnlySpan<byte> Name { get; private set; }

    /// <summary>The current value, with its escapes not yet decoded. A string has no quotes; an object or an array has
    /// its brackets.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>The value is an object or an array.</summary>
    public bool IsNested { get; private set; }

    /// <summary>The text after the last pair.</summary>
    public readonly ReadOnlySpan<byte> Rest => _text[_at..];

    /// <summary>Moves to the next member. The text starts with the object's brace.</summary>
    public bool ReadMember()
    {
        var json = _text;
        if (_at > 0 && json[_at..] is not [(byte)',', ..]) return false;
        var at = SkipSpace(json, _at + 1);
        if (at >= json.Length || json[at] != '"') return false;
        at = SkipSpace(json, ReadValue(json, at, default, out var name));
        if (at >= json.Length || json[at] != ':') return false;
        at = SkipSpace(json, at + 1);

        Name = name;
        IsNested = at < json.Length && json[at] is (byte)'{' or (byte)'[';
        ReadOnlySpan<byte> value = default;
        var end = IsNested ? SkipNested(json, at) : ReadValue(json, at, ",} "u8, out value);
        Value = IsNested ? json[at..end] : value;
        _at = SkipSpace(json, end);
        return true;
    }

    /// <summary>Moves to the next logfmt pair. Returns false if the next word is not a pair.</summary>
    public bool ReadPair()
    {
        var length = Rest.IndexOfAnyExcept(KeyBytes);
        if (length <= 0 || _text[_at + length] != '=') return false;
        Name = _text.Slice(_at, length);
        _at = SkipSpace(_text, ReadValue(_text, _at + length + 1, " \t"u8, out var value));
        Value = value;
        return true;
    }

    /// <returns>The index of the next quote that is not escaped, or the length of the text.</returns>
    public static int FindQuote(ReadOnlySpan<byte> text, int at)
    {
        while (at < text.Length)
        {
            var skipped = text[at..].IndexOfAny((byte)'"', (byte)'\\');
            if (skipped < 0) break;
            at += skipped;
            if (text[at] == '"') return at;
            at += 2;
        }

        return text.Length;
    }

    /// <param name="ends">Bytes that end a value without quotes.</param>
    /// <returns>The index after the value.</returns>
    public static int ReadValue(
        ReadOnlySpan<byte> text, int at, scoped ReadOnlySpan<byte> ends, out ReadOnlySpan<byte> value)
    {
        if (at < text.Length && text[at] == '"')
        {
            var quote = FindQuote(text, at + 1);
            value = text[(at + 1)..quote];
            return Math.Min(quote + 1, text.Length);
        }

        var length = text[at..].IndexOfAny(ends);
        value = length < 0 ? text[at..] : text.Slice(at, length);
        return at + value.Length;
    }

    /// <returns>The index after the object or array that starts at <paramref name="at"/>.</returns>
    public static int SkipNested(ReadOnlySpan<byte> text, int at)
    {
        for (var depth = 0; at < text.Length; at++)
        {
            var skipped = text[at..].IndexOfAny(NestingBytes);
            if (skipped < 0) break;
            at += skipped;
            if (text[at] == '"') at = FindQuote(text, at + 1);
            else if (text[at] is (byte)'{' or (byte)'[') depth++;
            else if (--depth == 0) return at + 1;
        }

        return text.Length;
    }

    public static int SkipSpace(ReadOnlySpan<byte> text, int at)
    {
        while (at < text.Length && text[at] <= ' ') at++;
        return at;
    }
}
