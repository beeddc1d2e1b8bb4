using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Parses extracted text as the value of a metric.</summary>
internal static class MetricValues
{
    private const int StackLengthMax = 128;

    private const NumberStyles Number =
        NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>Parses a finite number, or a Go duration, which is converted to seconds: <c>1m30s</c> is 90.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double value)
    {
        if (double.TryParse(text, Number, CultureInfo.InvariantCulture, out value)) return double.IsFinite(value);
        // Texts that cannot begin a duration, such as whole messages, are not decoded.
        if (text is not [(>= (byte)'0' and <= (byte)'9') or (byte)'.' or (byte)'-' or (byte)'+', ..]) return false;
        Span<char> characters = text.Length <= StackLengthMax ? stackalloc char[StackLengthMax] : new char[text.Length];
        var nanoseconds = GoDuration.ParseNanoseconds(characters[..Encoding.UTF8.GetChars(text, characters)]);
        value = (nanoseconds ?? 0) / 1e9;
        return nanoseconds is not null;
    }
}
