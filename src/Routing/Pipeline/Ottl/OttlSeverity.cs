namespace Weir.Routing.Pipeline.Ottl;

/// <summary>Implements <c>ParseSeverity</c>, which maps a text or a number to a level.</summary>
internal static class OttlSeverity
{
    private const int StatusClass = 100; // the size of an HTTP status class such as 5xx

    private static readonly OttlFault WrongMapping = new("a mapping is written like "
        + """{"error": [{"equals": ["err"]}, {"range": "5xx"}, {"range": {"min": 17, "max": 20}}]}""");

    public static OttlFunction Function => OttlFunction.Of<object?, List<Rule>>(
        OttlParameter.Any("target"), new OttlParameter("mapping", ReadRules), Find);

    /// <summary>Returns the level of the first rule that matches.</summary>
    private static object Find(object? value, List<Rule> rules)
    {
        if (value is not (string or long)) return OttlValues.Expected("a string or an integer", value);
        return rules.Find(rule => value is long number ? number >= rule.Min && number <= rule.Max
            : rule.Texts.Contains(value))?.Level ?? (object)new OttlFault("the mapping has no level for the value");
    }

    private static object ReadRules(object? value)
    {
        if (value is not Dictionary<string, object?> mapping) return WrongMapping;
        var rules = new List<Rule>();
        foreach (var (level, criteria) in mapping)
        {
            if (criteria is not List<object?> list) return WrongMapping;
            foreach (var criterion in list)
            {
                if (ReadRule(level, criterion) is not { } rule) return WrongMapping;
                rules.Add(rule);
            }
        }

        return rules;
    }

    private static Rule? ReadRule(string level, object? criterion)
    {
        if (criterion is not Dictionary<string, object?> map
            || (map.GetValueOrDefault("equals") ?? new List<object?>()) is not List<object?> texts
            || !texts.TrueForAll(text => text is string)) return null;
        return map.GetValueOrDefault("range") switch
        {
            null => new Rule(level, texts, 1, 0),
            string and [var digit and >= '2' and <= '5', 'x', 'x'] =>
                new Rule(level, texts, (digit - '0') * StatusClass, (digit - '0' + 1) * StatusClass - 1),
            Dictionary<string, object?> range when range.GetValueOrDefault("min") is long min
                && range.GetValueOrDefault("max") is long max => new Rule(level, texts, min, max),
            _ => null,
        };
    }

    private sealed record Rule(string Level, List<object?> Texts, long Min, long Max);
}
