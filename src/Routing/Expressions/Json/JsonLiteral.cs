using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Weir.Routing.Expressions.Json;

/// <summary>Decodes valid JSON strings, and formats JSON numbers as Go prints them.</summary>
internal static class JsonLiteral
{
    /// <summary>The longest output of <see cref="FormatNumber"/>: 309 digits, or a sign, "0." and 340 fraction
    /// digits.</summary>
    public const int NumberBytesMax = 400;

    private const int DigitsExactMax = 15;

    /// <summary>Decodes the escapes of a string; half a surrogate pair becomes U+FFFD.</summary>
    /// <param name="to">At least as long as the string.</param>
    /// <returns>Bytes written.</returns>
    public static int Unescape(ReadOnlySpan<byte> text, Span<byte> to)
    {
        var written = 0;
        while (true)
        {
            var (read, copied) = EscapedQuotes.Unescape(text, to[written..]);
            for (written += copied; read < text.Length && text[read] != '\\'; read++) to[written++] = text[read];
            if (read == text.Length) return written;
            text = text[(read + 1)..];
            if (text[0] == 'u')
            {
                written += UnescapeUnit(ref text, to[written..]);
                continue;
            }

            to[written++] = text[0] switch
            {
                (byte)'b' => (byte)'\b',
                (byte)'f' => (byte)'\f',
                (byte)'n' => (byte)'\n',
                (byte)'r' => (byte)'\r',
                (byte)'t' => (byte)'\t',
                var itself => itself,
            };
            text = text[1..];
        }
    }

    /// <summary>Whether a text with valid escapes is UTF-8, and has no escape of half a surrogate pair.</summary>
    public static bool IsUnicode(ReadOnlySpan<byte> text) =>
        System.Text.Unicode.Utf8.IsValid(text) && HasWholePairs(text);

    /// <summary>Whether a text with valid escapes has no escape of an unpaired surrogate.</summary>
    public static bool HasWholePairs(ReadOnlySpan<byte> text)
    {
        if (!text.Contains((byte)'\\') || text.IndexOf("\\u"u8) < 0) return true;
        for (var at = text.IndexOf((byte)'\\'); at >= 0; at = text.IndexOf((byte)'\\'))
        {
            var unit = text[at + 1] == 'u' ? HexUnit(text.Slice(at + 2, 4)) : ' ';
            text = text[(at + 2)..];
            if (!char.IsSurrogate(unit)) continue;
            text = text[4..];
            if (char.IsLowSurrogate(unit) || !text.StartsWith("\\u"u8)
                || !char.IsLowSurrogate(HexUnit(text.Slice(2, 4)))) return false;
            text = text[6..];
        }

        return true;
    }

    /// <summary>Whether the text is already as Go would print the number: no exponent, nothing to round, and no
    /// trailing zero in a fraction.</summary>
    public static bool IsCanonicalNumber(ReadOnlySpan<byte> number)
    {
        if (number.Length > DigitsExactMax) return false;
        var dot = number.IndexOf((byte)'.');
        if (dot < 0) return number.IndexOfAny((byte)'e', (byte)'E') < 0;
        return number[^1] != '0' && number.IndexOfAny((byte)'e', (byte)'E') < 0;
    }

    /// <summary>Prints a number as Go's shortest decimal without an exponent.</summary>
    /// <returns>The bytes written; 0 if the number is beyond a double's range.</returns>
    public static int FormatNumber(ReadOnlySpan<byte> number, Span<byte> to)
    {
        if (!Utf8Parser.TryParse(number, out double value, out _) || !double.IsFinite(value)) return 0;
        return FormatNumber(value, to);
    }

    /// <summary>Prints a finite number as Go's shortest decimal without an exponent.</summary>
    public static int FormatNumber(double value, Span<byte> to)
    {
        Span<byte> shortest = stackalloc byte[32];
        value.TryFormat(shortest, out var length, "R", CultureInfo.InvariantCulture);
        var text = shortest[..length];
        var mark = text.IndexOf((byte)'E');
        if (mark < 0)
        {
            text.CopyTo(to);
            return length;
        }

        var exponent = int.Parse(text[(mark + 1)..], CultureInfo.InvariantCulture);
        return Expand(text[..mark], exponent, to);
    }

    /// <summary>Prints a finite number as Go's JSON encoder does. A number other than 0 gets an exponent if its
    /// absolute value is below 1e-6, or is 1e21 or more.</summary>
    public static string FormatEncoded(double value)
    {
        if (value != 0 && Math.Abs(value) is < 1e-6 or >= 1e21)
        {
            return value.ToString("R", CultureInfo.InvariantCulture).Replace("E-0", "e-", StringComparison.Ordinal)
                .Replace('E', 'e');
        }

        Span<byte> text = stackalloc byte[NumberBytesMax];
        return Encoding.ASCII.GetString(text[..FormatNumber(value, text)]);
    }

    /// <summary>Writes <c>d.ddd</c> times ten to the exponent in plain digits.</summary>
    private static int Expand(ReadOnlySpan<byte> mantissa, int exponent, Span<byte> to)
    {
        var written = 0;
        if (mantissa[0] == '-')
        {
            to[written++] = (byte)'-';
            mantissa = mantissa[1..];
        }

        Span<byte> digits = stackalloc byte[32];
        var count = 0;
        foreach (var unit in mantissa)
            if (unit != '.') digits[count++] = unit;
        if (exponent < 0)
        {
            "0."u8.CopyTo(to[written..]);
            written += 2;
            to.Slice(written, -exponent - 1).Fill((byte)'0');
            written += -exponent - 1;
            digits[..count].CopyTo(to[written..]);
            return written + count;
        }

        var whole = Math.Min(count, exponent + 1);
        digits[..whole].CopyTo(to[written..]);
        written += whole;
        to.Slice(written, exponent + 1 - whole).Fill((byte)'0');
        written += exponent + 1 - whole;
        if (whole == count) return written;
        to[written++] = (byte)'.';
        digits[whole..count].CopyTo(to[written..]);
        return written + count - whole;
    }

    /// <summary>Decodes a <c>\uXXXX</c> escape, starting at its <c>u</c>. For a surrogate pair, also consumes the
    /// second escape.</summary>
    private static int UnescapeUnit(ref ReadOnlySpan<byte> text, Span<byte> to)
    {
        var unit = HexUnit(text.Slice(1, 4));
        text = text[5..];
        if (!char.IsSurrogate(unit)) return new Rune(unit).EncodeToUtf8(to);
        if (char.IsHighSurrogate(unit) && text.StartsWith("\\u"u8) && char.IsLowSurrogate(HexUnit(text.Slice(2, 4))))
        {
            var low = HexUnit(text.Slice(2, 4));
            text = text[6..];
            return new Rune(unit, low).EncodeToUtf8(to);
        }

        return Rune.ReplacementChar.EncodeToUtf8(to);
    }

    private static char HexUnit(ReadOnlySpan<byte> digits)
    {
        var unit = 0;
        foreach (var digit in digits) unit = (unit << 4) | (digit <= '9' ? digit - '0' : (digit | 0x20) - 'a' + 10);
        return (char)unit;
    }
}
