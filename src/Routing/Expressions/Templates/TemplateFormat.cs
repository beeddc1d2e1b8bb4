using System.Globalization;
using System.Text;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Expressions.Templates;

/// <summary>Go's print and printf.</summary>
internal static class TemplateFormat
{
    /// <summary>The largest width to which a value may be padded, in characters.</summary>
    public const int WidthMax = GoVerb.WidthMax;

    /// <summary>Formats values as Go's <c>print</c> does, with a space between two values if neither is a
    /// string.</summary>
    /// <param name="isLine">Whether to format as <c>println</c> does instead: with a space between any two values, and
    /// a newline at the end.</param>
    public static string PrintAll(object?[] values, bool isLine)
    {
        var text = new StringBuilder();
        for (var i = 0; i < values.Length; i++)
        {
            if (i > 0 && (isLine || (values[i] is not string && values[i - 1] is not string))) text.Append(' ');
            text.Append(TemplateValues.Print(values[i]));
        }

        return isLine ? text.Append('\n').ToString() : text.ToString();
    }

    /// <summary>Formats the arguments of <c>html</c>, <c>js</c> and <c>urlquery</c>. As in Go, a missing value is
    /// <c>&lt;no value&gt;</c>.</summary>
    public static string PrintForEscaping(object?[] values) =>
        PrintAll([.. values.Select(value => value ?? TemplateValues.PrintResult(value))], isLine: false);

    /// <param name="run">The execution whose character budget is charged; null if there is no budget.</param>
    public static string Format(string format, ReadOnlySpan<object?> values, TemplateRun? run)
    {
        var text = new StringBuilder();
        var next = 0;
        for (var at = 0; at < format.Length;)
        {
            var percent = format.IndexOf('%', at);
            text.Append(format, at, (percent < 0 ? format.Length : percent) - at);
            if (percent < 0) break;
            at = percent + 1;
            var verb = GoVerb.Read(format, ref at);
            if (verb.Letter == '%') text.Append('%');
            else if (verb.Letter == '\0') text.Append("%!(NOVERB)");
            else if (next >= values.Length) text.Append("%!").Append(verb.Letter).Append("(MISSING)");
            else text.Append(verb.Pad(Apply(verb, values[next]), values[next++] is long or double));
            run?.SpendCharacters(Math.Max(verb.Width, verb.Letter is 's' or 'v' or 'q' ? 0 : verb.Precision));
        }

        if (next < values.Length)
        {
            var extra = values[next..].ToArray().Select(value =>
                value is null ? "<nil>" : $"{TemplateValues.KindOf(value)}={TemplateValues.Print(value)}");
            text.Append("%!(EXTRA ").AppendJoin(", ", extra).Append(')');
        }

        return text.ToString();
    }

    /// <summary>Quotes a string as Go's strconv.Quote does.</summary>
    public static string Quote(string text)
    {
        var quoted = new StringBuilder("\"");
        foreach (var rune in text.EnumerateRunes())
        {
            var plain = "\a\b\f\n\r\t\v\\\"".IndexOf((char)Math.Min(rune.Value, char.MaxValue),
                StringComparison.Ordinal);
            if (plain >= 0) quoted.Append('\\').Append("abfnrtv\\\""[plain]);
            else if (rune.Value < 0x20 || rune.Value == 0x7F)
                quoted.Append(CultureInfo.InvariantCulture, $"\\x{rune.Value:x2}");
            else quoted.Append(rune.ToString());
        }

        return quoted.Append('"').ToString();
    }

    private static string Apply(GoVerb verb, object? value) => verb.Letter switch
    {
        'v' or 's' when value is string plain => verb.Cut(plain),
        'v' => TemplateValues.Print(value),
        's' when value is ITemplateObject => TemplateValues.Print(value),
        'q' when value is string plain => Quote(verb.Cut(plain)),
        'x' or 'X' when value is string plain => verb.Hex(plain),
        't' when value is bool truth => truth ? "true" : "false",
        'c' when value is long rune && Rune.IsValid((int)Math.Clamp(rune, 0, int.MaxValue)) =>
            new Rune((int)rune).ToString(),
        'd' or 'x' or 'X' or 'o' or 'b' when value is long whole => verb.Whole(whole),
        'f' or 'F' or 'e' or 'E' or 'g' or 'G' when value is double real => verb.Real(real, plainMax: 6),
        _ when value is null => $"%!{verb.Letter}(<nil>)",
        _ => $"%!{verb.Letter}({TemplateValues.KindOf(value)}={TemplateValues.Print(value)})",
    };
}
