using System.Globalization;
using System.Text;
using Weir.Protocol.Collections;

namespace Weir.Routing.Expressions.Entries;

/// <summary>A line as a person reads it: without ANSI sequences, or with its escapes decoded.</summary>
/// <remarks>Memory is rented only for a line that changes. The store's index depends on this conversion, so a change
/// needs a new version of the store's summary format.</remarks>
internal ref struct PlainText
{
    private const byte Escape = 0x1b;

    /// <summary>The longest OSC sequence, such as a hyperlink, that is removed. A longer sequence stays in the
    /// text.</summary>
    private const int CommandBytesMax = 2048;

    private byte[]? _rented;

    public ReadOnlySpan<byte> Bytes { get; private set; }

    public readonly bool IsChanged => _rented is not null;

    private static ReadOnlySpan<byte> EscapedTab => "#011"u8;

    /// <summary>False if neither <see cref="StripColours"/> nor <see cref="Unescape"/> would change the line.</summary>
    public static bool MayDiffer(ReadOnlySpan<byte> line) => IndexOfEscape(line) >= 0;

    /// <summary>Removes ANSI sequences, also those whose ESC was escaped by a JSON encoder or by rsyslog.</summary>
    public static PlainText StripColours(ReadOnlySpan<byte> line) => Rewrite(line, stripsColours: true);

    /// <summary>Decodes JSON's escapes, and rsyslog's for tabs and line breaks.</summary>
    public static PlainText Unescape(ReadOnlySpan<byte> line) => Rewrite(line, stripsColours: false);

    /// <summary>Removes the <see cref="LinePrefix"/> from each line of an entry whose second line has a prefix too, or
    /// whose first line has a request id. From a single line, removes only an RFC 5424 header.</summary>
    /// <param name="entry">The entry, without ANSI colours.</param>
    public static PlainText StripPrefixes(ReadOnlySpan<byte> entry)
    {
        var second = entry.IndexOf((byte)'\n') + 1;
        var length = entry[second..].IndexOfAny((byte)'\n', (byte)'\r');
        var secondLine = length < 0 ? entry[second..] : entry.Slice(second, length);
        var isPrefixed = second > 0 ? new LinePrefix(secondLine).IsFound || new LinePrefix(entry).Request != 0
            : entry is [(byte)'<', ..] && entry[(entry.IndexOf((byte)'>') + 1)..].StartsWith("1 "u8);
        if (!isPrefixed) return new PlainText { Bytes = entry };
        var rented = BufferPool.Rent(entry.Length + 1);
        var written = 0;
        foreach (var range in entry.Split((byte)'\n'))
        {
            var text = new LinePrefix(entry[range]).Text;
            for (; text.StartsWith(EscapedTab); text = text[EscapedTab.Length..]) rented[written++] = (byte)'\t';
            text.CopyTo(rented.AsSpan(written));
            written += text.Length;
            rented[written++] = (byte)'\n';
        }

        return new PlainText { _rented = rented, Bytes = rented.AsSpan(0, written - 1) };
    }

    /// <summary>Decodes a line that starts with a tab which rsyslog has escaped.</summary>
    public static PlainText RestoreIndent(ReadOnlySpan<byte> line) =>
        line.StartsWith(EscapedTab) ? Unescape(line) : new PlainText { Bytes = line };

    public readonly void Dispose()
    {
        if (_rented is not null) BufferPool.Return(_rented);
    }

    private static int IndexOfEscape(ReadOnlySpan<byte> text) => text.IndexOfAny(Escape, (byte)'\\', (byte)'#');

    private static PlainText Rewrite(ReadOnlySpan<byte> line, bool stripsColours)
    {
        byte[]? rented = null;
        var (written, copied) = (0, 0);
        for (var at = 0; IndexOfEscape(line[at..]) is >= 0 and var skipped;)
        {
            at += skipped;
            var (length, code) = stripsColours ? (MeasureSequence(line[at..]), 0) : ReadEscape(line[at..]);
            if (length == 0)
            {
                at += line[at..].StartsWith(@"\\"u8) ? 2 : 1;
                continue;
            }

            rented ??= BufferPool.Rent(line.Length); // no replacement is longer than its escape
            line[copied..at].CopyTo(rented.AsSpan(written));
            written += at - copied;
            if (!stripsColours) written += new Rune(code).EncodeToUtf8(rented.AsSpan(written));
            copied = at += length;
        }

        if (rented is null) return new PlainText { Bytes = line };
        line[copied..].CopyTo(rented.AsSpan(written));
        return new PlainText { _rented = rented, Bytes = rented.AsSpan(0, written + line.Length - copied) };
    }

    /// <returns>The length of the ANSI sequence that starts the text; 0 when there is none.</returns>
    private static int MeasureSequence(ReadOnlySpan<byte> text)
    {
        var start = text[0] == Escape ? 1
            : text.StartsWith(@"\u001b"u8) || text.StartsWith(@"\u001B"u8) ? 6
            : text.StartsWith("#033"u8) || text.StartsWith(@"\x1b"u8) ? 4 : 0;
        if (start == 0) return 0;
        switch (text[start..])
        {
            case [(byte)'[', .. var rest]:
                var final = rest.IndexOfAnyExceptInRange((byte)'0', (byte)'?');
                return final >= 0 && char.IsAsciiLetter((char)rest[final]) ? start + final + 2 : 0;
            case [(byte)']', .. var rest] when start == 1:
                var end = rest[..Math.Min(rest.Length, CommandBytesMax)].IndexOfAny((byte)'\a', Escape);
                return end < 0 ? 0 : rest[end] == '\a' ? end + 3 : rest[end..].StartsWith("\e\\"u8) ? end + 4 : 0;
            case [(byte)'(', (byte)'B', ..]: return start + 2; // ESC ( B, which `tput sgr0` writes
            default: return 0;
        }
    }

    /// <returns>A length of 0 when the text does not start with an escape.</returns>
    private static (int Length, int Code) ReadEscape(ReadOnlySpan<byte> text)
    {
        if (text is [(byte)'\\', var letter, ..] && "nrtbf\"\\/"u8.IndexOf(letter) is >= 0 and var index)
            return (2, "\n\r\t\b\f\"\\/"u8[index]);
        if (text.StartsWith(EscapedTab)) return (4, '\t');
        if (text.StartsWith("#012"u8)) return (4, '\n');
        if (ReadCodeUnit(text) is not { } first) return default;
        if (!char.IsSurrogate(first)) return (6, first);
        return ReadCodeUnit(text[6..]) is { } second && Rune.TryCreate(first, second, out var rune)
            ? (12, rune.Value) : default;
    }

    private static char? ReadCodeUnit(ReadOnlySpan<byte> text) => text.Length >= 6 && text.StartsWith(@"\u"u8)
        && ushort.TryParse(text[2..6], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var unit)
            ? (char)unit : null;
}
