using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Reads and writes JSON as the OpenTelemetry Collector does: numbers are read as floats, and keys are written
/// in sorted order.</summary>
internal static class OttlJson
{
    private const int EscapeLength = 4; // hex digits after \u

    /// <summary>Limits the nesting depth, because deeper JSON could not be stored in a record.</summary>
    private static readonly JsonReaderOptions Options =
        new() { MaxDepth = OttlValues.MessagesMax / OttlValues.MessagesOfMap };

    private static readonly Comparer<string> KeyOrder = Comparer<string>.Create(OttlOperators.CompareTexts);
    private static readonly OttlFault NoJson = new("the text is not a JSON object or list");

    /// <returns>A map, a list or a fault.</returns>
    public static object? Parse(string text) => Parse(text, keepsIntegers: false);

    /// <inheritdoc cref="Parse(string)"/>
    public static object? Parse(string text, bool keepsIntegers)
    {
        // Reject text that does not look like a JSON object or list before parsing it, because a parser exception costs
        // as much as processing a hundred records.
        if (text.AsSpan().Trim() is not (['{', .., '}'] or ['[', .., ']'])) return NoJson;
        try
        {
            var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(text), Options);
            reader.Read();
            var value = Read(ref reader, keepsIntegers);
            return reader.Read() ? NoJson : value;
        }
        catch (JsonException)
        {
            return NoJson; // a fixed message, because the exception's message would quote the record
        }
    }

    /// <summary>Converts a value to text for the functions that accept any type as a string: <c>String</c>,
    /// <c>Concat</c>, <c>IsMatch</c> and <c>IsValidLuhn</c>.</summary>
    /// <returns>Null for nil.</returns>
    public static string? ToText(object? value) => value switch
    {
        null or string => (string?)value,
        byte[] bytes => Convert.ToHexStringLower(bytes),
        double number when !double.IsFinite(number) => OttlText.Of(number),
        _ => Append(new StringBuilder(), value, escapesHtml: true).ToString(),
    };

    /// <summary>Converts a value of a record to text, as for <c>body.string</c>.</summary>
    public static string AsText(object? value) => value is null or string or byte[] or double
        ? OttlText.Of(value) : Append(new StringBuilder(), value, escapesHtml: false).ToString();

    private static object? Read(ref Utf8JsonReader reader, bool keepsIntegers)
    {
        switch (reader.TokenType)
        {
            case JsonTokenType.StartObject:
                var map = OttlValues.NewMap();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndObject)
                {
                    var key = ReadText(ref reader);
                    reader.Read();
                    map[key] = Read(ref reader, keepsIntegers);
                }

                return map;
            case JsonTokenType.StartArray:
                var list = new List<object?>();
                while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
                    list.Add(Read(ref reader, keepsIntegers));
                return list;
            case JsonTokenType.String: return ReadText(ref reader);
            case JsonTokenType.Number when keepsIntegers && reader.TryGetInt64(out var whole): return whole;
            case JsonTokenType.Number:
                return reader.TryGetDouble(out var number) && double.IsFinite(number)
                    ? number : throw new JsonException("a number is too large");
            case JsonTokenType.Null: return null;
            default: return reader.GetBoolean();
        }
    }

    /// <summary>Unescapes a JSON string. The reader's own method throws on an unpaired surrogate such as <c>\ud83d</c>,
    /// which occurs in truncated lines. Here it is kept, and becomes U+FFFD when it is stored.</summary>
    private static string ReadText(ref Utf8JsonReader reader)
    {
        var written = Encoding.UTF8.GetString(reader.ValueSpan);
        if (!reader.ValueIsEscaped) return written;
        var text = new StringBuilder(written.Length);
        for (var at = 0; at < written.Length; at++)
        {
            if (written[at] != '\\') text.Append(written[at]);
            else if (written[++at] != 'u')
                text.Append("\b\f\n\r\t\"\\/"["bfnrt\"\\/".IndexOf(written[at], StringComparison.Ordinal)]);
            else
            {
                text.Append((char)OttlNumbers.ParseWhole(written.AsSpan(at + 1, EscapeLength), 16)!.Value);
                at += EscapeLength;
            }
        }

        return text.ToString();
    }

    private static StringBuilder Append(StringBuilder json, object? value, bool escapesHtml)
    {
        var start = json.Length + 1;
        switch (value)
        {
            case null: return json.Append("null");
            case Dictionary<string, object?> map:
                json.Append('{');
                foreach (var (key, element) in map.OrderBy(pair => pair.Key, KeyOrder))
                {
                    AppendText(json.Append(json.Length > start ? "," : ""), key, escapesHtml).Append(':');
                    Append(json, element, escapesHtml);
                }

                return json.Append('}');
            case List<object?> list:
                json.Append('[');
                foreach (var element in list) Append(json.Append(json.Length > start ? "," : ""), element, escapesHtml);
                return json.Append(']');
            case OttlTime time: return AppendText(json, OttlTimeFormat.Rfc3339.Format(time), escapesHtml);
            case OttlDuration duration: return json.Append(duration.Nanoseconds);
            case OttlParts: return json.Append("{}");
            case double number when double.IsFinite(number): return json.Append(OttlText.Of(number));
            case long or bool: return json.Append(OttlText.Of(value));
            default: return AppendText(json, OttlText.Of(value), escapesHtml);
        }
    }

    private static StringBuilder AppendText(StringBuilder json, string text, bool escapesHtml)
    {
        json.Append('"');
        foreach (var letter in text)
        {
            var known = "\n\r\t\"\\".IndexOf(letter, StringComparison.Ordinal);
            if (known >= 0) json.Append('\\').Append("nrt\"\\"[known]);
            else if (letter is < ' ' or '\u2028' or '\u2029' || (escapesHtml && letter is '<' or '>' or '&'))
                json.Append(CultureInfo.InvariantCulture, $"\\u{(int)letter:x4}");
            else json.Append(letter);
        }

        return json.Append('"');
    }
}
