using System.Text;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The functions that read and write texts such as <c>a=1 b="x y"</c>.</summary>
internal static class OttlPairs
{
    public static OttlTable Converters => new()
    {
        ["ParseKeyValue"] = WithDelimiters(Text("target"), [], Parse),
        ["ToKeyValueString"] = WithDelimiters(Map("target"), [Truth("sort_output").Or(false)], Write),
    };

    private static OttlFunction WithDelimiters(
        OttlParameter target, OttlParameter[] more, Func<object?[], object?> call) =>
        OttlFunction.Of([target, Delimiter("delimiter").Or("="), Delimiter("pair_delimiter").Or(" "), .. more], call)
            with
        {
            Verify = arguments => arguments[1].Constant is string own && own.Equals(arguments[2].Constant)
                ? "the two delimiters must differ" : null,
        };

    private static OttlParameter Delimiter(string name) =>
        Text(name, text => text.Length > 0 ? text : new OttlFault("a delimiter cannot be empty"));

    private static object Parse(object?[] values)
    {
        var (text, delimiter) = ((string)values[0]!, (string)values[1]!);
        if (text.Length == 0) return new OttlFault("the text has no pairs");
        if (Split(text, (string)values[2]!) is not { } pairs) return new OttlFault("unterminated quote");
        var map = OttlValues.NewMap();
        foreach (var pair in pairs)
        {
            if (pair.Split(delimiter, 2, StringSplitOptions.TrimEntries) is not [var key, var value])
                return new OttlFault("part of the text is not a key-value pair");
            map[key] = value;
        }

        return map;
    }

    /// <summary>Splits a text at a delimiter. Quotes protect delimiters, and are removed. A quote after a backslash is
    /// an ordinary character, and keeps its backslash.</summary>
    /// <returns>The non-empty parts, or null if a quote is not closed.</returns>
    private static List<string>? Split(string text, string delimiter)
    {
        var (parts, part, isEscaped) = (new List<string>(), new StringBuilder(), false);
        char? quote = null;
        for (var at = 0; at < text.Length; at++)
        {
            var letter = text[at];
            if (quote is null && text.AsSpan(at).StartsWith(delimiter, StringComparison.Ordinal))
            {
                parts.Add(part.ToString());
                part.Clear();
                at += delimiter.Length - 1;
            }
            else if (!isEscaped && (quote is null ? letter is '"' or '\'' : letter == quote))
                quote = quote is null ? letter : null;
            else part.Append(letter);
            isEscaped = !isEscaped && letter == '\\';
        }

        parts.Add(part.ToString());
        return quote is null ? parts.FindAll(one => one.Length > 0) : null;
    }

    private static string Write(object?[] values)
    {
        var map = (Dictionary<string, object?>)values[0]!;
        var (delimiter, between) = ((string)values[1]!, (string)values[2]!);
        var keys = map.Keys.ToList();
        if (values[3] is true) keys.Sort(OttlOperators.CompareTexts);
        return string.Join(between, keys.Select(key => Quote(key) + delimiter + Quote(OttlJson.AsText(map[key]))));

        string Quote(string text)
        {
            text = text.Replace("\"", "\\\"", StringComparison.Ordinal);
            return text.Contains(delimiter, StringComparison.Ordinal)
                || text.Contains(between, StringComparison.Ordinal) ? $"\"{text}\"" : text;
        }
    }
}
