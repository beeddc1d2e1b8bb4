using System.Globalization;
using System.Text.RegularExpressions;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Time;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Parses YAML scalars according to the type of their field.</summary>
internal static partial class ScalarReader
{
    // Octal numbers must have fewer digits than this, because 21 digits fill the 63 bits of a positive long.
    private const int OctalDigitsMax = 22;

    // In a field of kind Duration, a number without a unit means nanoseconds if it is at least this large (1 ms), and
    // seconds otherwise. In a LongDuration, it always means seconds.
    private const long NanosecondsMin = 1_000_000;

    /// <summary>Parses a scalar, and converts it to an Alloy expression.</summary>
    /// <param name="field">The field, which determines the expected type.</param>
    /// <param name="text">The scalar's text in the file.</param>
    /// <param name="expression">The value in Alloy syntax. Only valid if true is returned.</param>
    /// <param name="canonical">A normalised form that is the same for all spellings of the value. Only valid if true is
    /// returned.</param>
    /// <param name="problem">What is wrong; empty when true is returned. It never quotes the text.</param>
    public static bool TryRead(Field field, string text, out string expression, out string canonical,
        out string problem)
    {
        (expression, canonical, problem) = (Literal.Text(text), text, "");
        switch (field.Kind)
        {
            case FieldKind.Word:
                expression = Literal.Text(canonical = text.ToLowerInvariant());
                if (!field.Words.Contains(canonical, StringComparer.Ordinal))
                    problem = "expected one of " + string.Join(", ", field.Words);
                break;
            case FieldKind.Regex:
                if (!GoRegex.TryCompile(text, out _, out var error)) problem = "invalid regular expression: " + error;
                break;
            case FieldKind.Flag:
                if ((Flag(text) ?? ShortFlag(text)) is { } flag) expression = canonical = flag ? "true" : "false";
                else problem = "expected true or false";
                break;
            case FieldKind.Integer:
                // Promtail also accepts 1e3, and drops a fraction.
                if ((Integer(text) ?? (long?)Number(text)) is { } integer)
                    expression = canonical = integer.ToString(CultureInfo.InvariantCulture);
                else problem = "expected a whole number";
                break;
            case FieldKind.Number:
                if ((Number(text) ?? Integer(text)) is { } number)
                    expression = canonical = number.ToString("0.#############", CultureInfo.InvariantCulture);
                else problem = "expected a number";
                break;
            case FieldKind.Duration or FieldKind.LongDuration:
                ReadDuration(field.Kind, text, out expression, out canonical, out problem);
                break;
            case FieldKind.Size or FieldKind.ByteCount:
                if (!ByteSize.TryParse(SpelledUnit().Replace(text, ""), out var size, out problem)) break;
                canonical = size.ToString();
                expression = field.Kind == FieldKind.Size
                    ? Literal.Text(canonical) : size.Bytes.ToString(CultureInfo.InvariantCulture);
                break;
        }
        return problem.Length == 0;
    }

    /// <summary>Parses the boolean words of YAML 1.1. Returns null for any other text.</summary>
    public static bool? Flag(string text) => text switch
    {
        "true" or "True" or "TRUE" or "yes" or "Yes" or "YES" or "y" or "Y" or "on" or "On" or "ON" => true,
        "false" or "False" or "FALSE" or "no" or "No" or "NO" or "n" or "N" or "off" or "Off" or "OFF" => false,
        _ => null,
    };

    /// <summary>Parses the additional boolean spellings that Promtail accepts in stages.</summary>
    private static bool? ShortFlag(string text) => text switch
    {
        "1" or "t" or "T" => true,
        "0" or "f" or "F" => false,
        _ => null,
    };

    /// <summary>Matches the letters whose removal shortens a unit such as <c>kilobytes</c> to <c>kb</c>.</summary>
    [GeneratedRegex("ilo|ega|iga|era|ytes?$", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SpelledUnit();

    /// <summary>Parses a YAML 1.1 integer: decimal, hexadecimal, octal (<c>010</c>, <c>0o10</c>) or binary, with
    /// optional underscores. Returns null for any other text.</summary>
    public static long? Integer(string text)
    {
        var digits = text.Replace("_", "", StringComparison.Ordinal);
        if (digits.StartsWith("0x", StringComparison.OrdinalIgnoreCase))
            return Whole(digits.AsSpan(2), NumberStyles.AllowHexSpecifier);
        if (digits.StartsWith("0b", StringComparison.OrdinalIgnoreCase))
            return Whole(digits.AsSpan(2), NumberStyles.AllowBinarySpecifier);
        var isOctal = digits is ['0', 'o', _, ..] or ['0', _, ..];
        var octal = digits.AsSpan(!isOctal ? 0 : digits[1] == 'o' ? 2 : 1);
        if (isOctal && !octal.ContainsAnyExceptInRange('0', '7'))
            return octal.Length < OctalDigitsMax ? octal.ToArray().Aggregate(0L, (sum, one) => sum * 8 + (one - '0'))
                : null;
        return Whole(digits, NumberStyles.AllowLeadingSign);
    }

    private static long? Whole(ReadOnlySpan<char> digits, NumberStyles style) =>
        long.TryParse(digits, style, CultureInfo.InvariantCulture, out var value) ? value : null;

    /// <summary>Parses a finite number with a magnitude below 1e15. Returns null for any other text.</summary>
    public static double? Number(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            && double.IsFinite(value) && Math.Abs(value) < 1e15
            ? value : null;

    /// <summary>Whether a duration has no unit and is meant in seconds. Promtail reads such a number as nanoseconds,
    /// which is only plausible if it is large.</summary>
    public static bool IsBareDuration(FieldKind kind, string text) => kind switch
    {
        FieldKind.Duration => Integer(text) is > 0 and < NanosecondsMin,
        FieldKind.LongDuration => Integer(text) is > 0,
        _ => false,
    };

    private static void ReadDuration(FieldKind kind, string text, out string expression, out string canonical,
        out string problem)
    {
        var written = text == "0" ? "0s" : text;
        if (Integer(text) is > 0 and var count)
            written = IsBareDuration(kind, text) ? $"{count}s" : $"{count}ns";
        if (kind == FieldKind.LongDuration) written = PrometheusDuration.ToGo(written);
        (expression, canonical) = (Literal.Text(written), written);
        if (GoDuration.TryParse(written, out var value, out problem)) canonical = GoDuration.Format(value);
    }
}
