using System.Text;
using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Node.Collect.Sources.FileLog.Operators;

/// <summary>The operators that parse text into a map: <c>regex_parser</c> and <c>json_parser</c>.</summary>
internal static class TextParsers
{
    public static RecordStep CreateRegex(OperatorSettings settings, TimeProvider time)
    {
        if (!GoRegex.TryCompile(settings.GetText("regex"), out var regex, out var error))
            throw settings.Refuse($"regex: {error}");
        if (regex.GroupNames.All(string.IsNullOrEmpty))
            throw settings.Refuse("regex has no named group", "use a named group for each field: (?P<name>…)");
        settings.Find("cache"); // accept and ignore "cache", which is only an optimization
        return Create(settings, time, "the text does not match regex", text => Match(regex, text));
    }

    public static RecordStep CreateJson(OperatorSettings settings, TimeProvider time)
    {
        var keepsIntegers = settings.GetSwitch("parse_ints");
        return Create(settings, time, "the text is not a JSON object",
            text => OttlJson.Parse(text, keepsIntegers) as Dictionary<string, object?>);
    }

    /// <param name="parse">Returns null if the text does not have the expected format.</param>
    private static RecordStep Create(
        OperatorSettings settings, TimeProvider time, string mismatch, Func<string, Dictionary<string, object?>?> parse)
    {
        var (from, to) = (settings.GetField("parse_from", "body"), settings.GetField("parse_to", "attributes"));
        var body = settings.Find("body") is null ? null : settings.GetSingleField("body");
        RecordStep?[] embedded =
        [
            settings.ReadObject("timestamp", inner => TimeParser.Create(inner, time)),
            settings.ReadObject("severity", SeverityParser.Create),
            settings.ReadObject("trace", TraceParser.Create),
        ];
        var noText = $"{from} is not a string";
        return record =>
        {
            if (!from.TryGet(record, out var value)) return from.Missing;
            if (value is not string text) return noText;
            if (parse(text) is not { } parsed) return mismatch;
            var fault = to.Set(record, parsed);
            if (body is not null && body.TryGet(record, out var chosen)) record.Body = FieldOperators.Clone(chosen);
            // Run all embedded parsers, so that a record with a bad timestamp still gets its severity.
            foreach (var step in embedded)
                if (step?.Invoke(record) is { } own) fault ??= own;
            return fault;
        };
    }

    private static Dictionary<string, object?>? Match(GoRegex regex, string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var bounds = new int[regex.BoundsEach];
        if (!regex.TryMatch(bytes, bounds)) return null;
        var groups = OttlValues.NewMap();
        for (var i = 1; i < regex.GroupNames.Count; i++)
        {
            var (start, end) = (bounds[2 * i], bounds[2 * i + 1]);
            if (regex.GroupNames[i] is { Length: > 0 } name)
                groups[name] = start < 0 ? "" : Encoding.UTF8.GetString(bytes, start, end - start);
        }

        return groups;
    }
}
