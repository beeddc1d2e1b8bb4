using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Weir.Protocol.Batches;

/// <summary>Writes and parses the name of a stream in Loki's format: <c>{a="b", c="d"}</c>, with values quoted as in
/// Go.</summary>
public static class LabelText
{
    /// <summary>The longest text that is parsed: 64 KiB. Loki's own limits (15 labels of 3 KiB) allow 45 KiB.</summary>
    public const int TextBytesMax = 64 * 1024;

    /// <summary>The maximum number of labels that are parsed from one text.</summary>
    public const int LabelsMax = 256;

    private const string Hexadecimal = "0123456789abcdef";

    /// <summary>The ASCII characters that need no escaping inside quotes. Nearly all values have only these.</summary>
    private static readonly SearchValues<char> Plain = SearchValues.Create(
        [.. Enumerable.Range(' ', '~' - ' ' + 1).Select(unit => (char)unit).Where(unit => unit is not ('"' or '\\'))]);

    // Unicode line and paragraph separators. They are escaped, as in Go, because some terminals treat them as line
    // breaks.
    private const int LineSeparator = 0x2028;
    private const int ParagraphSeparator = 0x2029;

    /// <summary>Writes labels in the order given. The caller must sort them by name if a stream's identity depends on
    /// the text. A name that is invalid in Loki is quoted, as in Prometheus.</summary>
    public static void Write(ReadOnlySpan<Label> labels, IBufferWriter<byte> text) =>
        Write(labels, text, quotesNames: true);

    /// <param name="quotesNames">False for a push. An invalid name is then percent-encoded, so that Loki rejects the
    /// stream. Loki 3.6 would accept a quoted name, and then fail every query that matches the stream.</param>
    internal static void Write(ReadOnlySpan<Label> labels, IBufferWriter<byte> text, bool quotesNames)
    {
        text.Write("{"u8);
        for (var i = 0; i < labels.Length; i++)
        {
            if (i > 0) text.Write(", "u8);
            if (IsName(labels[i].Name)) Encoding.UTF8.GetBytes(labels[i].Name, text);
            else if (quotesNames) WriteQuoted(labels[i].Name, text);
            else Encoding.UTF8.GetBytes(Uri.EscapeDataString(labels[i].Name), text);
            text.Write("="u8);
            WriteQuoted(labels[i].Value, text);
        }

        text.Write("}"u8);
    }

    /// <summary>Writes a value in double quotes, with Go's escape sequences.</summary>
    public static void WriteQuoted(ReadOnlySpan<char> value, IBufferWriter<byte> text)
    {
        text.Write("\""u8);
        while (true)
        {
            var plain = value.IndexOfAnyExcept(Plain);
            Encoding.UTF8.GetBytes(plain < 0 ? value : value[..plain], text);
            if (plain < 0) break;
            value = value[plain..];
            Rune.DecodeFromUtf16(value, out var rune, out var units);
            value = value[units..];
            switch (rune.Value)
            {
                case '"': text.Write("\\\""u8); break;
                case '\\': text.Write("\\\\"u8); break;
                case '\n': text.Write("\\n"u8); break;
                case '\r': text.Write("\\r"u8); break;
                case '\t': text.Write("\\t"u8); break;
                case LineSeparator or ParagraphSeparator: WriteEscape(rune.Value, 4, 'u', text); break;
                case < 0x20 or 0x7f: WriteEscape(rune.Value, 2, 'x', text); break;
                case >= 0x80 and < 0xa0: WriteEscape(rune.Value, 4, 'u', text); break;
                default: text.Advance(rune.EncodeToUtf8(text.GetSpan(4))); break;
            }
        }

        text.Write("\""u8);
    }

    /// <summary>Whether a label name is valid in Loki: letters, digits and underscores, not starting with a
    /// digit.</summary>
    public static bool IsName(ReadOnlySpan<byte> name)
    {
        foreach (var character in name)
        {
            if (!char.IsAsciiLetterOrDigit((char)character) && character != '_') return false;
        }

        return !name.IsEmpty && !char.IsAsciiDigit((char)name[0]);
    }

    /// <inheritdoc cref="IsName(ReadOnlySpan{byte})"/>
    public static bool IsName(ReadOnlySpan<char> name)
    {
        foreach (var character in name)
        {
            if (!char.IsAsciiLetterOrDigit(character) && character != '_') return false;
        }

        return !name.IsEmpty && !char.IsAsciiDigit(name[0]);
    }

    /// <summary>Whether Loki can parse the labels of a pushed stream. It rejects a whole request for one stream with an
    /// invalid name, or with a value that is not UTF-8 or contains U+FFFD.</summary>
    /// <param name="text">Labels as <see cref="LabelSet.Stream"/> renders them.</param>
    internal static bool IsParsableByLoki(ReadOnlySpan<byte> text)
    {
        // Go decodes invalid bytes as U+FFFD, and Loki's lexer takes every U+FFFD for such a byte.
        if (!Ascii.IsValid(text) && (!Utf8.IsValid(text) || text.IndexOf("\uFFFD"u8) >= 0)) return false;

        while (true)
        {
            text = text.TrimStart("{, "u8);
            var nameLength = text.IndexOf("=\""u8);
            if (nameLength < 0) return text.SequenceEqual("}"u8);
            if (!IsName(text[..nameLength])) return false;
            text = SkipValue(text[(nameLength + 2)..]);
        }
    }

    /// <summary>Parses the labels of a text, in the order in which they appear.</summary>
    /// <param name="labels">Cleared first. After an error, it has the labels that were parsed before the error.</param>
    /// <param name="fault">The error message with its byte offset, or "" on success.</param>
    /// <returns>False when the text is malformed, names a label twice, or is above a limit.</returns>
    public static bool TryParse(ReadOnlySpan<byte> text, List<Label> labels, out string fault)
    {
        labels.Clear();
        if (text.Length > TextBytesMax)
        {
            fault = $"the labels are {text.Length} bytes long, more than {TextBytesMax}";
            return false;
        }

        var parser = new LabelParser(text);
        fault = parser.Parse(labels);
        if (fault.Length > 0) fault = $"{fault} at byte {parser.Position}";
        return fault.Length == 0;
    }

    /// <returns>The text after a value's closing quote; empty if there is none.</returns>
    private static ReadOnlySpan<byte> SkipValue(ReadOnlySpan<byte> text)
    {
        while (true)
        {
            var at = text.IndexOfAny((byte)'"', (byte)'\\');
            if (at < 0) return [];
            if (text[at] == '"') return text[(at + 1)..];
            text = text[Math.Min(at + 2, text.Length)..];
        }
    }

    private static void WriteEscape(int value, int digits, char kind, IBufferWriter<byte> text)
    {
        var span = text.GetSpan(digits + 2);
        span[0] = (byte)'\\';
        span[1] = (byte)kind;
        for (var i = 0; i < digits; i++) span[2 + i] = (byte)Hexadecimal[(value >> (4 * (digits - 1 - i))) & 15];
        text.Advance(digits + 2);
    }
}
