using System.Text;

namespace Weir.Routing.Expressions.Time;

/// <summary>Translates the time formats of Java and <c>strftime</c> to Go layouts, so that a message about a wrong
/// format can suggest the right layout.</summary>
internal static class ForeignTimeFormats
{
    private static readonly Dictionary<string, string> Java = new(StringComparer.Ordinal)
    {
        ["yyyy"] = "2006", ["YYYY"] = "2006", ["uuuu"] = "2006", ["yy"] = "06", ["YY"] = "06",
        ["MMMM"] = "January", ["MMM"] = "Jan", ["MM"] = "01", ["M"] = "1",
        ["dd"] = "02", ["DD"] = "02", ["d"] = "2", ["DDD"] = "002", ["EEEE"] = "Monday", ["EEE"] = "Mon", ["E"] = "Mon",
        ["HH"] = "15", ["H"] = "15", ["hh"] = "03", ["h"] = "3", ["a"] = "PM",
        ["mm"] = "04", ["m"] = "4", ["ss"] = "05", ["s"] = "5",
        ["z"] = "MST", ["zzz"] = "MST", ["Z"] = "-0700", ["ZZ"] = "-0700", ["ZZZ"] = "-0700",
        ["X"] = "Z07", ["XX"] = "Z0700", ["XXX"] = "Z07:00", ["xx"] = "-0700", ["xxx"] = "-07:00", ["T"] = "T",
    };

    private static readonly Dictionary<char, string> Strftime = new()
    {
        ['Y'] = "2006", ['y'] = "06", ['B'] = "January", ['b'] = "Jan", ['m'] = "01", ['d'] = "02", ['e'] = "_2",
        ['j'] = "002", ['A'] = "Monday", ['a'] = "Mon", ['H'] = "15", ['I'] = "03", ['p'] = "PM", ['M'] = "04",
        ['S'] = "05", ['L'] = "000", ['f'] = "999999", ['N'] = "999999999", ['Z'] = "MST", ['z'] = "-0700",
        ['F'] = "2006-01-02", ['T'] = "15:04:05",
    };

    /// <returns>Null if the format is in neither notation, or has a field that Go lacks.</returns>
    public static string? Translate(string format) =>
        format.Contains('%', StringComparison.Ordinal) ? TranslateStrftime(format) : TranslateJava(format);

    private static string? TranslateJava(string format)
    {
        var (layout, isQuoted, hasField) = (new StringBuilder(), false, false);
        for (var at = 0; at < format.Length; at++)
        {
            var letter = format[at];
            if (letter == '\'') isQuoted = !isQuoted;
            else if (isQuoted || !char.IsAsciiLetter(letter)) layout.Append(letter);
            else
            {
                var field = format[at..^format.AsSpan(at).TrimStart(letter).Length];
                if (letter == 'S') layout.Append('0', field.Length);
                else if (Java.TryGetValue(field, out var element)) layout.Append(element);
                else return null;
                // Only a repeated letter, as in "yyyy", proves that this is a Java format. Go layouts also contain a
                // single T or Z.
                hasField |= field.Length > 1;
                at += field.Length - 1;
            }
        }

        return hasField ? layout.ToString() : null;
    }

    private static string? TranslateStrftime(string format)
    {
        var layout = new StringBuilder();
        for (var at = 0; at < format.Length; at++)
        {
            if (format[at] != '%') layout.Append(format[at]);
            else if (++at < format.Length && Strftime.TryGetValue(format[at], out var element)) layout.Append(element);
            else return null;
        }

        return layout.ToString();
    }
}
