using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;
using static Weir.Routing.Expressions.Json.JsonScanner;

namespace Weir.Routing.Expressions.Json;

/// <summary>Reads the members of one object or array as tolerantly as Loki's queries do. A string ends at its quote
/// and a number at a separator, whatever they contain, and text after the end is ignored. Allocates nothing.</summary>
/// <param name="json">Starts with a brace or a bracket.</param>
internal ref struct LenientJson(ReadOnlySpan<byte> json)
{
    private readonly ReadOnlySpan<byte> _json = json;
    private int _at;

    /// <summary>The current key, with its escapes not yet decoded. Empty in an array.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    public bool IsKeyEscaped { get; private set; }

    /// <summary>The text of the current value. A string includes its quotes.</summary>
    public ReadOnlySpan<byte> Value { get; private set; }

    /// <summary>The value is cut off, or is a word such as <c>NaN</c>.</summary>
    public bool IsUnreadable { get; private set; }

    /// <summary>The value is an object that contains malformed JSON.</summary>
    public bool IsFlawedObject { get; private set; }

    /// <summary>Reading has stopped at the closing brace or bracket.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>Decodes a JSON value to its text. As in Loki, the text is empty for JSON's <c>null</c> and for a string
    /// with an invalid escape.</summary>
    /// <param name="to">At least as long as the value.</param>
    /// <returns>Bytes written.</returns>
    public static int Decode(ReadOnlySpan<byte> value, Span<byte> to)
    {
        if (value is [] or [(byte)'n', ..]) return 0;
        if (value[0] == '"') return DecodeString(value[1..^1], to);
        value.CopyTo(to);
        return BlankInvalid(to[..value.Length]);
    }

    /// <inheritdoc cref="Decode"/>
    /// <param name="text">The string, without its quotes.</param>
    public static int DecodeString(ReadOnlySpan<byte> text, Span<byte> to) =>
        HasValidEscapes(text) ? BlankInvalid(to[..JsonLiteral.Unescape(text, to)]) : 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)] // inlined, so that the read position stays in a register
    public bool Read()
    {
        var text = _json;
        var at = SkipSpace(text, _at);
        var isSeparated = at == 0 || IsAt(text, at, (byte)',');
        if (isSeparated) at = SkipSpace(text, at + 1);
        var isObject = text[0] == '{';
        IsComplete = IsAt(text, at, isObject ? (byte)'}' : (byte)']');
        if (IsComplete || !isSeparated) return false;
        if (isObject)
        {
            if (!IsAt(text, at, (byte)'"')) return false;
            var keyEnd = ReadString(text, at + 1, out var isEscaped);
            if (keyEnd == Malformed) keyEnd = SkipString(text, at);
            if (keyEnd == Malformed) return false;
            Key = text[(at + 1)..(keyEnd - 1)];
            IsKeyEscaped = isEscaped;
            at = SkipSpace(text, keyEnd);
            if (!IsAt(text, at, (byte)':')) return false;
            at = SkipSpace(text, at + 1);
        }

        if (at >= text.Length) return false;
        var first = text[at];
        var isWord = first is not ((byte)'"' or (byte)'{' or (byte)'[');
        var end = isWord ? SkipWord(text, at) : ReadValue(text, at, 0);
        IsFlawedObject = end == Malformed && first == '{';
        if (end == Malformed) end = first == '"' ? SkipString(text, at) : SkipContainer(text, at);
        _at = end == Malformed ? text.Length : end;
        Value = text[at.._at];
        IsUnreadable = end == Malformed || (isWord && !IsLiteral(Value));
        return true;
    }

    private static bool IsLiteral(ReadOnlySpan<byte> word) =>
        word is [(byte)'-' or (>= (byte)'0' and <= (byte)'9'), ..]
        || word.SequenceEqual("true"u8) || word.SequenceEqual("false"u8) || word.SequenceEqual("null"u8);

    private static int SkipWord(ReadOnlySpan<byte> text, int at)
    {
        while (at < text.Length && text[at] is > (byte)' ' and not ((byte)',' or (byte)'}' or (byte)']')) at++;
        return at;
    }

    private static int SkipString(ReadOnlySpan<byte> text, int at)
    {
        for (at++; at < text.Length; at += text[at] == '\\' ? 2 : 1)
            if (text[at] == '"') return at + 1;
        return Malformed;
    }

    private static int SkipContainer(ReadOnlySpan<byte> text, int at)
    {
        var opener = text[at];
        var closer = opener == '{' ? '}' : ']';
        for (var depth = 0; at != Malformed && at < text.Length; at = text[at] == '"' ? SkipString(text, at) : at + 1)
        {
            if (text[at] == opener) depth++;
            else if (text[at] == closer && --depth == 0) return at + 1;
        }

        return Malformed;
    }

    private static bool HasValidEscapes(ReadOnlySpan<byte> text)
    {
        var rest = text;
        for (var at = rest.IndexOf((byte)'\\'); at >= 0; at = rest.IndexOf((byte)'\\'))
        {
            var end = ReadEscape(rest, at + 1);
            if (end == Malformed) return false;
            rest = rest[end..];
        }

        return rest.Length == text.Length || JsonLiteral.HasWholePairs(text);
    }

    /// <summary>Replaces U+FFFD, and each byte that is not valid UTF-8, with a space, as Loki does.</summary>
    /// <returns>The new length.</returns>
    private static int BlankInvalid(Span<byte> text)
    {
        if (Ascii.IsValid(text)) return text.Length;
        var written = 0;
        for (var at = 0; at < text.Length;)
        {
            if (Rune.DecodeFromUtf8(text[at..], out var rune, out var length) != OperationStatus.Done) length = 1;
            written += (rune == Rune.ReplacementChar ? new Rune(' ') : rune).EncodeToUtf8(text[written..]);
            at += length;
        }

        return written;
    }
}
