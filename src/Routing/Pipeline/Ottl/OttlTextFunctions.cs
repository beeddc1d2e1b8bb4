using System.Buffers;
using System.Text;
using Weir.Routing.Expressions.Patterns;
using static Weir.Routing.Pipeline.Ottl.OttlFunction;
using static Weir.Routing.Pipeline.Ottl.OttlParameter;

namespace Weir.Routing.Pipeline.Ottl;

/// <summary>The functions that search, cut and join texts.</summary>
internal static class OttlTextFunctions
{
    private const StringComparison Ordinal = StringComparison.Ordinal;

    public static OttlTable Converters => new()
    {
        ["Concat"] = Of<List<object?>, string>(List("vals|values"), Text("delimiter"),
            (parts, delimiter) => string.Join(delimiter, parts.Select(part => OttlJson.ToText(part) ?? "<nil>"))),
        ["ConvertCase"] = Of<string, string>(
            Text("target"), Choice("to_case", "lower", "upper", "snake", "camel"), OttlCases.Convert),
        ["ToCamelCase"] = OfCase("camel"),
        ["ToLowerCase"] = OfCase("lower"),
        ["ToSnakeCase"] = OfCase("snake"),
        ["ToUpperCase"] = OfCase("upper"),
        ["ExtractGrokPatterns"] = OttlGrok.Function,
        ["ExtractPatterns"] = Of<string, GoRegex>(Text("target"), Pattern("pattern"), Extract) with
        {
            Verify = arguments => arguments[1].Constant is GoRegex pattern
                && pattern.GroupNames.All(name => name.Length == 0)
                    ? "the pattern requires a named group: (?P<name>…)" : null,
        },
        ["Format"] = OttlFormat.Function,
        ["HasPrefix"] = Of<string, string>(
            Text("target|value"), Text("prefix"), (text, prefix) => text.StartsWith(prefix, Ordinal)),
        ["HasSuffix"] = Of<string, string>(
            Text("target|value"), Text("suffix"), (text, suffix) => text.EndsWith(suffix, Ordinal)),
        ["IsMatch"] = Of<object?, GoRegex>(Any("target"), Pattern("pattern"),
            (value, pattern) => OttlJson.ToText(value) is { } text && pattern.IsMatch(text)),
        ["IsValidLuhn"] = Of<object?>(Any("target"), IsValidLuhn),
        ["Split"] = Of<string, string>(Text("target"), Text("delimiter"), Split),
        ["Substring"] = Of([Text("target"), Whole("start"), Whole("length"), Truth("utf8_safe").Or(false)], Substring),
        ["Trim"] = Of<string, string>(Text("target"), Text("replacement").Or(" "), Trim),
        ["TrimPrefix"] = Of<string, string>(Text("target"), Text("prefix"),
            (text, prefix) => text.StartsWith(prefix, Ordinal) ? text[prefix.Length..] : text),
        ["TrimSuffix"] = Of<string, string>(Text("target"), Text("suffix"),
            (text, suffix) => text.EndsWith(suffix, Ordinal) ? text[..^suffix.Length] : text),
    };

    private static OttlFunction OfCase(string to) => Of<string>(Text("target"), text => OttlCases.Convert(text, to));

    /// <summary>Implements <c>ExtractPatterns</c>. A named group that took no part in the match gets "".</summary>
    private static Dictionary<string, object?> Extract(string text, GoRegex pattern)
    {
        var (map, bytes, bounds) = (OttlValues.NewMap(), Encoding.UTF8.GetBytes(text), new int[pattern.BoundsEach]);
        if (!pattern.TryMatch(bytes, bounds)) return map;
        for (var group = 1; group < pattern.GroupNames.Count; group++)
        {
            var (name, start, end) = (pattern.GroupNames[group], bounds[group * 2], bounds[group * 2 + 1]);
            if (name.Length > 0) map[name] = start < 0 ? "" : Encoding.UTF8.GetString(bytes, start, end - start);
        }

        return map;
    }

    private static object IsValidLuhn(object? value)
    {
        if (OttlJson.ToText(value)?.Replace(" ", "", Ordinal) is not { } digits || !digits.All(char.IsAsciiDigit))
            return new OttlFault("IsValidLuhn requires digits");
        var sum = 0L;
        for (var place = 0; place < digits.Length; place++)
        {
            var digit = (digits[^(place + 1)] - '0') << (place % 2);
            sum += digit / 10 + digit % 10;
        }

        return digits.Length > 0 && sum % 10 == 0;
    }

    /// <summary>Splits a text. An empty delimiter splits it into single characters.</summary>
    private static List<object?> Split(string text, string delimiter) => delimiter.Length > 0
        ? [.. text.Split(delimiter)] : [.. text.EnumerateRunes().Select(rune => rune.ToString())];

    /// <summary>Implements <c>Substring</c>. Start and length are in bytes or, with <c>utf8_safe</c>, in
    /// characters.</summary>
    private static object Substring(object?[] values)
    {
        var (text, start, length) = ((string)values[0]!, (long)values[1]!, (long)values[2]!);
        var encoding = values[3] is true ? Encoding.UTF32 : Encoding.UTF8;
        var (bytes, unit) = (encoding.GetBytes(text), values[3] is true ? sizeof(int) : 1);
        return start >= 0 && length > 0 && length <= bytes.Length / unit - start
            ? encoding.GetString(bytes, (int)start * unit, (int)length * unit)
            : new OttlFault("the substring is out of range");
    }

    private static string Trim(string text, string characters)
    {
        var rest = text.AsSpan();
        while (Rune.DecodeFromUtf16(rest, out _, out var length) == OperationStatus.Done
            && characters.AsSpan().Contains(rest[..length], Ordinal)) rest = rest[length..];
        while (Rune.DecodeLastFromUtf16(rest, out _, out var length) == OperationStatus.Done
            && characters.AsSpan().Contains(rest[^length..], Ordinal)) rest = rest[..^length];
        return rest.ToString();
    }
}
