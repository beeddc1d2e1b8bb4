using System.Globalization;
using System.Text;

namespace Weir.Routing.Foundation.Text;

/// <summary>A verb of Go's <c>printf</c> with its flags, width and precision.</summary>
/// <param name="Letter">The verb's letter; zero if the format ends before it.</param>
/// <param name="Precision">Negative if no precision is given.</param>
/// <param name="IsTooWide">Width or precision was cut to <see cref="WidthMax"/>.</param>
internal readonly record struct GoVerb(char Letter, string Flags, int Width, int Precision, bool IsTooWide)
{
    /// <summary>The largest width or precision. No log line needs wider fields.</summary>
    public const int WidthMax = 10_000;

    /// <summary>The most decimal places that are printed. Further digits of a double are not significant.</summary>
    private const int DecimalsMax = 400;

    /// <param name="at">The index after the percent sign. It is advanced past the verb.</param>
    public static GoVerb Read(string format, ref int at)
    {
        var start = at;
        while (at < format.Length && "+-# 0".Contains(format[at], StringComparison.Ordinal)) at++;
        var flags = format[start..at];
        var (width, precision) = (ReadNumber(format, ref at), -1);
        if (at < format.Length && format[at] == '.')
        {
            at++;
            precision = ReadNumber(format, ref at);
        }

        return new GoVerb(
            at < format.Length ? format[at++] : '\0', flags, Math.Min(width, WidthMax), Math.Min(precision, WidthMax),
            Math.Max(width, precision) > WidthMax);
    }

    /// <summary>Truncates a text to the number of characters that the precision allows.</summary>
    public string Cut(string text) => Precision < 0 ? text
        : string.Concat(text.EnumerateRunes().Take(Precision).Select(rune => rune.ToString()));

    public string Hex(string text) => Letter == 'X'
        ? Convert.ToHexString(Encoding.UTF8.GetBytes(text)) : Convert.ToHexStringLower(Encoding.UTF8.GetBytes(text));

    /// <summary>Formats an integer for the verbs <c>d</c>, <c>x</c>, <c>X</c>, <c>o</c> and <c>b</c>.</summary>
    public string Whole(Int128 number)
    {
        var size = (ulong)Int128.Abs(number);
        var digits = Letter switch
        {
            'd' => Int128.Abs(number).ToString(CultureInfo.InvariantCulture),
            'o' => Convert.ToString((long)size, 8),
            _ => size.ToString(Letter.ToString(), CultureInfo.InvariantCulture),
        };
        var prefix = Letter is 'x' or 'X' && Has('#') ? $"0{Letter}" : "";
        return Sign(number < 0) + prefix + digits.PadLeft(Math.Max(0, Precision), '0');
    }

    /// <summary>Formats a double for the verbs <c>f</c>, <c>e</c> and <c>g</c>, in lower or upper case.</summary>
    /// <param name="plainMax">For <c>g</c>, as in <see cref="GoNumber.Shortest"/>.</param>
    public string Real(double number, int plainMax)
    {
        var (sign, size) = (Sign(number < 0), Math.Abs(number));
        var isGeneral = Letter is 'g' or 'G';
        if (isGeneral && Precision < 0) return sign + GoNumber.Shortest(size, plainMax);
        var decimals = Math.Clamp(Precision < 0 ? 6 : Precision, isGeneral ? 1 : 0, DecimalsMax)
            .ToString(CultureInfo.InvariantCulture);
        var text = size.ToString(Letter + decimals, CultureInfo.InvariantCulture);
        // Remove the exponent's leading zero, because .NET writes at least three digits and Go at least two.
        return sign + (Letter is 'e' or 'E' && text is [.., '+' or '-', '0', _, _] ? text[..^3] + text[^2..] : text);
    }

    /// <param name="isNumber">Whether the text is a number, which the flag 0 pads with zeros after its sign.</param>
    public string Pad(string text, bool isNumber)
    {
        var missing = Width - text.EnumerateRunes().Count();
        if (missing <= 0) return text;
        if (Has('-')) return text + new string(' ', missing);
        return Has('0') && isNumber ? text.Insert(text is ['-' or '+' or ' ', ..] ? 1 : 0, new string('0', missing))
            : new string(' ', missing) + text;
    }

    private bool Has(char flag) => Flags.Contains(flag, StringComparison.Ordinal);

    private string Sign(bool isNegative) => isNegative ? "-" : Has('+') ? "+" : Has(' ') ? " " : "";

    private static int ReadNumber(string format, ref int at)
    {
        var number = 0;
        while (at < format.Length && char.IsAsciiDigit(format[at]))
            number = Math.Min(WidthMax + 1, number * 10 + (format[at++] - '0'));
        return number;
    }
}
