using System.Buffers;
using System.Globalization;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Parses numbers as Go does, without surrounding whitespace or thousands separators.</summary>
/// <remarks>Each method returns null if the text is not a number, or the number is too large.</remarks>
internal static class OttlNumbers
{
    private const int RadixMax = 36;

    private static readonly SearchValues<char> OfFloat = SearchValues.Create("0123456789.eE+-");

    /// <param name="radix">If 0, a prefix of <c>0x</c>, <c>0b</c>, <c>0o</c> or <c>0</c> selects the base, and
    /// underscores are allowed between digits.</param>
    public static long? ParseWhole(ReadOnlySpan<char> text, long radix)
    {
        var isNegative = TakeSign(ref text);
        if (radix == 0)
        {
            if (text is ['_', ..] or [.., '_'] || text.Contains("__", StringComparison.Ordinal)) return null;
            (radix, var prefix) = text switch
            {
                ['0', 'x' or 'X', ..] => (16, 2),
                ['0', 'b' or 'B', ..] => (2, 2),
                ['0', 'o' or 'O', ..] => (8, 2),
                ['0', ..] => (8, 0),
                _ => (10, 0),
            };
            text = text[prefix..].ToString().Replace("_", "", StringComparison.Ordinal);
        }

        if (text.IsEmpty || radix is < 2 or > RadixMax) return null;
        Int128 number = 0;
        foreach (var letter in text)
        {
            var digit = char.IsAsciiDigit(letter) ? letter - '0'
                : char.IsAsciiLetter(letter) ? char.ToLowerInvariant(letter) - 'a' + 10 : RadixMax;
            number = number * radix + digit;
            if (digit >= radix || number > ulong.MaxValue) return null;
        }

        return Fit(isNegative ? -number : number);
    }

    public static double? ParseFloat(string text)
    {
        if (!text.AsSpan().ContainsAnyExcept(OfFloat))
        {
            return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
                && double.IsFinite(number) ? number : null;
        }

        return text.ToLowerInvariant() switch
        {
            "inf" or "+inf" or "infinity" or "+infinity" => double.PositiveInfinity,
            "-inf" or "-infinity" => double.NegativeInfinity,
            "nan" => double.NaN,
            _ => null,
        };
    }

    public static long? Fit(Int128 number) => number >= long.MinValue && number <= long.MaxValue ? (long)number : null;

    /// <returns>Whether the sign is a minus.</returns>
    private static bool TakeSign(ref ReadOnlySpan<char> text)
    {
        var isNegative = text is ['-', ..];
        if (text is ['-' or '+', ..]) text = text[1..];
        return isNegative;
    }
}
