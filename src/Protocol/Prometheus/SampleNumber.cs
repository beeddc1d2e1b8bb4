using System.Globalization;
using System.Numerics;

namespace Weir.Protocol.Prometheus;

/// <summary>Parses the sample values of the Prometheus text formats.</summary>
public static class SampleNumber
{
    /// <summary>The ordinary NaN of samples. Its bits differ from those of <see cref="Stale"/>.</summary>
    public static readonly double NotANumber = BitConverter.UInt64BitsToDouble(0x7ff8000000000001);

    /// <summary>The staleness marker, which says that a series has ended.</summary>
    public static readonly double Stale = BitConverter.UInt64BitsToDouble(0x7ff0000000000002);

    // The most digits for the fast path. Integers of 15 digits and powers of ten up to 10^22 are exact in a double, so
    // their product or quotient is rounded correctly.
    private const int DigitsExact = 15;

    private static readonly double[] Powers =
        [1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17,
        1e18, 1e19, 1e20, 1e21, 1e22];

    // The most digits that are parsed without .NET's parser. 19 digits fit into 64 bits, and cover the 17 digits of a
    // full-precision double.
    private const int DigitsMax = 19;
    private const int DoubleBits = 53;

    // Entry n approximates 10^-n as Bits * 2^Exponent, so that dividing by 10^n becomes a multiplication. Bits is
    // rounded down.
    private static readonly (ulong Bits, int Exponent)[] Fractions =
        [.. Enumerable.Range(0, DigitsMax + 1).Select(FractionOf)];

    public static bool IsStale(double value) =>
        BitConverter.DoubleToUInt64Bits(value) == BitConverter.DoubleToUInt64Bits(Stale);

    /// <summary>Parses a number as Go does, except for hexadecimal numbers.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        var (digits, whole, point, power) = (0, 0UL, -1, 0);
        var start = !text.IsEmpty && text[0] == (byte)'-' ? 1 : 0;
        for (var i = start; i < text.Length; i++)
        {
            var digit = text[i] - '0';
            if ((uint)digit <= 9 && digits < DigitsMax)
            {
                whole = whole * 10 + (uint)digit;
                digits++;
            }
            else if (text[i] == (byte)'.' && point < 0)
            {
                point = digits;
            }
            else if (text[i] == (byte)'e' && digits > 0 && TryParsePower(text[(i + 1)..], out power))
            {
                break;
            }
            else
            {
                return TryParseAny(text, out value);
            }
        }

        if (point >= 0) power -= digits - point;
        if (digits > DigitsExact)
        {
            if (!TryDivide(whole, -power, out value)) return TryParseAny(text, out value);
        }
        else if (Math.Abs(power) >= Powers.Length) return TryParseAny(text, out value);
        else value = power < 0 ? (long)whole / Powers[-power] : (long)whole * Powers[power];
        if (start == 1) value = -value;
        return digits > 0;
    }

    /// <summary>Divides by a power of ten.</summary>
    /// <returns>False if the first 64 bits of the quotient are not enough to round it correctly.</returns>
    private static bool TryDivide(ulong whole, int power, out double value)
    {
        value = 0;
        if (whole == 0 || (uint)power >= (uint)Fractions.Length) return false;
        var (bits, exponent) = Fractions[power];
        var shift = BitOperations.LeadingZeroCount(whole);
        var quotient = Math.BigMul(whole << shift, bits, out _); // below the exact quotient by less than 2
        var spare = 64 - BitOperations.LeadingZeroCount(quotient) - DoubleBits;
        var half = 1UL << (spare - 1);
        var rest = quotient & ((1UL << spare) - 1);
        if (rest <= half && rest + 2 >= half) return false;
        var rounded = (long)(quotient >> spare) + (rest > half ? 1 : 0);
        value = Math.ScaleB(rounded, exponent + 64 - shift + spare);
        return true;
    }

    private static (ulong Bits, int Exponent) FractionOf(int power)
    {
        var divisor = BigInteger.Pow(10, power);
        var exponent = 62 + (int)divisor.GetBitLength();
        return ((ulong)((BigInteger.One << exponent) / divisor), -exponent);
    }

    /// <summary>Parses an exponent with a sign and two digits, such as <c>+09</c>. Go writes numbers of a million or
    /// more in this way.</summary>
    private static bool TryParsePower(ReadOnlySpan<byte> text, out int power)
    {
        power = 0;
        if (text.Length != 3 || text[0] is not ((byte)'+' or (byte)'-')) return false;
        var (tens, ones) = (text[1] - '0', text[2] - '0');
        if ((uint)tens > 9 || (uint)ones > 9) return false;
        power = tens * 10 + ones;
        if (text[0] == (byte)'-') power = -power;
        return true;
    }

    private static bool TryParseAny(ReadOnlySpan<byte> text, out double value)
    {
        const NumberStyles Styles =
            NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        var unsigned = text.Length > 0 && text[0] is (byte)'+' or (byte)'-' ? text[1..] : text;
        if (unsigned.Length > 0 && (char.IsAsciiDigit((char)unsigned[0]) || unsigned[0] == (byte)'.'))
        {
            // .NET ignores trailing zero bytes, and returns infinity on overflow. Both must be errors here.
            return double.TryParse(text, Styles, CultureInfo.InvariantCulture, out value)
                && double.IsFinite(value) && text[^1] != 0;
        }

        value = IsWord(unsigned, "inf") || IsWord(unsigned, "infinity") ? double.PositiveInfinity : NotANumber;
        if (double.IsNaN(value)) return unsigned.Length == text.Length && IsWord(text, "nan");
        if (text[0] == (byte)'-') value = -value;
        return true;
    }

    private static bool IsWord(ReadOnlySpan<byte> text, string word)
    {
        if (text.Length != word.Length) return false;
        for (var i = 0; i < word.Length; i++)
            if ((text[i] | 0x20) != word[i]) return false;
        return true;
    }
}
