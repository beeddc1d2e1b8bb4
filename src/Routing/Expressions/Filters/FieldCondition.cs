using System.Globalization;
using System.Text;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.Filters;

/// <summary>The test that a <see cref="FieldTerm"/> applies to a field's value, such as <c>=500</c> or
/// <c>&gt;=5</c>.</summary>
/// <param name="Exact">The only value that the condition accepts; null if it can accept several values.</param>
internal sealed record FieldCondition(Func<ReadOnlySpan<byte>, bool> Accepts, string? Exact = null)
{
    private const int QuantityBytesMax = 64;

    public static FieldCondition CreateEqual(string value)
    {
        var bytes = Encoding.UTF8.GetBytes(value);
        return new(text => text.SequenceEqual(bytes), value);
    }

    public static FieldCondition CreateMatch(GoRegex anchored) => new(text => anchored.IsMatch(text));

    /// <param name="sign">&lt;, &lt;=, &gt; or &gt;=.</param>
    /// <returns>Null unless the limit is a number, a duration or a size.</returns>
    public static FieldCondition? CreateComparison(string sign, string limit)
    {
        foreach (var read in (Func<ReadOnlySpan<byte>, double?>[])[ReadNumber, ReadDuration, ReadSize])
        {
            if (read(Encoding.UTF8.GetBytes(limit)) is { } bound)
                return new(text => text.Length <= QuantityBytesMax && read(text) is { } own && Holds(own, sign, bound));
        }

        return null;
    }

    public static bool Holds(double value, string sign, double bound) =>
        sign switch { "<" => value < bound, "<=" => value <= bound, ">" => value > bound, _ => value >= bound };

    /// <summary>Converts a filter value with wildcards (<c>*</c>) or alternatives (<c>|</c>) to a regular expression.
    /// The expression also matches the unsplit value, so <c>a|b</c> matches "a", "b" and "a|b".</summary>
    public static string ToRegex(string value) => string.Join('|', TextTerm.SplitAlternatives(value).Append(value)
        .Select(one => one == "*" ? ".+" : string.Concat(one.Select(letter =>
            letter == '*' ? ".*" : @"\.+?()|[]{}^$".Contains(letter) ? $"\\{letter}" : $"{letter}"))));

    public bool AcceptsText(string text) => Exact is null ? Accepts(Encoding.UTF8.GetBytes(text)) : text == Exact;

    private static double? ReadNumber(ReadOnlySpan<byte> text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static double? ReadDuration(ReadOnlySpan<byte> text) =>
        LogQlQuantity.TryDuration(Encoding.UTF8.GetString(text), out var duration) ? duration.Ticks : null;

    private static double? ReadSize(ReadOnlySpan<byte> text) =>
        ReadNumber(text) ?? (LogQlQuantity.TryBytes(Encoding.UTF8.GetString(text), out var bytes) ? bytes : null);
}
