using System.Globalization;
using System.Text;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Evaluates label filters on the labels of one line, including the extracted labels.</summary>
public static class LabelFilterEvaluation
{
    /// <summary>A double holds every whole number of this many digits.</summary>
    private const int ExactDigitsMax = 15;

    /// <param name="valueOf">Returns the value of a label, or "" if the label is absent.</param>
    public static bool IsMatch(this LabelFilter filter, Func<string, string> valueOf) => filter switch
    {
        BothFilter both => both.Left.IsMatch(valueOf) && both.Right.IsMatch(valueOf),
        EitherFilter either => either.Left.IsMatch(valueOf) || either.Right.IsMatch(valueOf),
        TextFilter text => text.Matcher.IsMatch(valueOf(text.Matcher.Name)),
        NumberFilter number => TryRead(valueOf(number.Label), number.Unit, out var value)
            && BinaryOperators.Compare(number.Comparison, value, number.Value),
        AddressFilter address => valueOf(address.Label) is { Length: > 0 } text
            && address.Range.IsIn(Encoding.UTF8.GetBytes(text)) != address.IsNegated,
        _ => false,
    };

    /// <inheritdoc cref="TryRead"/>
    internal static bool TryReadUtf8(ReadOnlySpan<byte> text, NumberUnit unit, out double value)
    {
        // Fast path for plain digits, which need no unit conversion.
        var whole = 0L;
        var digits = 0;
        for (; digits < text.Length && digits < ExactDigitsMax && char.IsAsciiDigit((char)text[digits]); digits++)
            whole = whole * 10 + (text[digits] - '0');
        value = whole;
        return digits == text.Length ? digits > 0 : TryDecodeAndRead(text, unit, out value);
    }

    private static bool TryDecodeAndRead(ReadOnlySpan<byte> text, NumberUnit unit, out double value)
    {
        Span<char> characters = text.Length <= LogQlQuantity.StackLengthMax
            ? stackalloc char[LogQlQuantity.StackLengthMax] : new char[text.Length];
        return TryRead(characters[..Encoding.UTF8.GetChars(text, characters)], unit, out value);
    }

    /// <summary>Parses a number, a duration in seconds or a size in bytes. Returns false for any other text, which then
    /// matches no comparison.</summary>
    internal static bool TryRead(ReadOnlySpan<char> text, NumberUnit unit, out double value)
    {
        switch (unit)
        {
            case NumberUnit.Duration when LogQlQuantity.TryDuration(text, out var duration):
                value = duration.TotalSeconds;
                return true;
            case NumberUnit.Bytes when LogQlQuantity.TryBytes(text, out value):
                return true;
            default:
                return double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value);
        }
    }
}
