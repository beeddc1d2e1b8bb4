using System.Text;
using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Implements <c>Format</c> like Go's <c>fmt.Sprintf</c>. A mismatch between verbs and values appears in the
/// result.</summary>
internal static class OttlFormat
{
    public static OttlFunction Function => OttlFunction.Of<string, List<object?>>(
        OttlParameter.Text("format|format_string"), OttlParameter.List("vals|format_arguments"), Format);

    private static object Format(string format, List<object?> values)
    {
        try
        {
            (format, values) = Arrange(format, values);
            return TemplateFormat.Format(format, values.ConvertAll(ToPrintable).ToArray(), run: null);
        }
        catch (TemplateException tooLong)
        {
            return new OttlFault(tooLong.Message);
        }
    }

    private static object? ToPrintable(object? value) => value switch
    {
        null or string or long or double or bool => value,
        byte[] bytes => Encoding.UTF8.GetString(bytes),
        List<object?> list => list.ConvertAll(ToPrintable),
        OttlDuration duration => duration.Nanoseconds,
        OttlTime time => OttlTimeFormat.Rfc3339.Format(time),
        _ => OttlJson.AsText(value),
    };

    /// <summary>Handles the features that the formatter for templates lacks: argument indexes such as <c>%[2]s</c>,
    /// bytes, and nil.</summary>
    /// <returns>A format without indexes, and a value for each of its verbs.</returns>
    private static (string Format, List<object?> Values) Arrange(string format, List<object?> values)
    {
        var (plain, ordered, next, isInVerb) = (new StringBuilder(), new List<object?>(), 0L, false);
        for (var at = 0; at < format.Length; at++)
        {
            var letter = format[at];
            if (isInVerb && letter == '[' && format.IndexOf(']', at) is var end and > 0
                && OttlNumbers.ParseWhole(format.AsSpan((at + 1)..end), 10) is { } index and > 0)
            {
                (next, at) = (index - 1, end);
                continue;
            }

            var isVerb = isInVerb && char.IsAsciiLetter(letter);
            isInVerb = letter == '%' ? !isInVerb : isInVerb && !isVerb;
            if (isVerb && next < values.Count)
            {
                (letter, var value) = (letter, values[(int)next++]) switch
                {
                    ('x', byte[] bytes) => ('s', Convert.ToHexStringLower(bytes)),
                    ('X', byte[] bytes) => ('s', Convert.ToHexString(bytes)),
                    ('v', null) => ('s', "<nil>"),
                    var other => other,
                };
                ordered.Add(value);
            }

            plain.Append(letter);
        }

        // If the format has no argument indexes, unused values are passed to the formatter too, which reports them in
        // its result.
        if (plain.Length == format.Length) ordered.AddRange(values.Skip(ordered.Count));
        return (plain.ToString(), ordered);
    }
}
