using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Delivery.Storms;

/// <summary>Writes a stream selector that matches heavy streams, and none of the known others.</summary>
internal static class StormSelector
{
    /// <summary>The maximum length of a selector. Percent-encoded, it still fits in a request line of 8 KiB.</summary>
    public const int LengthMax = 2000;

    /// <param name="omitted">Labels that the selector must not use, because the streams get them only after the
    /// selector is applied. For example, a stage does not see the destination's external labels.</param>
    /// <returns>A selector for all heavy streams or, if none fits, for as many of the first ones as possible. Empty if
    /// there is none.</returns>
    public static string Create(IReadOnlyList<LabelSet> heavy, IReadOnlyList<LabelSet> others, Label[] omitted)
    {
        for (var count = heavy.Count; count > 0; count /= 2)
        {
            LabelSet[] part = [.. heavy.Take(count)];
            var selector = TryCreate(part, others, omitted, listsValues: true)
                ?? TryCreate(part, others, omitted, listsValues: false);
            if (selector is not null) return selector;
        }

        return "";
    }

    /// <param name="listsValues">If true, the matchers list all values. Otherwise values match by their common prefix
    /// and suffix.</param>
    private static string? TryCreate(
        LabelSet[] heavy, IReadOnlyList<LabelSet> others, Label[] omitted, bool listsValues)
    {
        var values = heavy.SelectMany(ListNames).Distinct()
            .ToDictionary(name => name, name => heavy.Select(stream => GetValue(stream, name)).Distinct().ToArray());
        var matchers = values.Keys.Order(StringComparer.Ordinal)
            .Where(name => !values[name].Any(value => omitted.Contains(new Label(name, value))))
            .Select(name => CreateMatcher(name, values[name], listsValues)).ToList();
        if (matchers.Count == 0 || Join(matchers).Length > LengthMax) return null;
        if (!values.Keys.All(name => LabelText.IsName(name.AsSpan()))) return null;

        var selector = LogQlParser.ParseSelectorAlone(Join(matchers));
        foreach (var other in others.Where(selector.IsMatch))
        {
            var name = ListNames(other).Concat(values.Keys).FirstOrDefault(one =>
                !values.TryGetValue(one, out var known) || !known.Contains(GetValue(other, one)));
            if (name is null) return null;
            matchers.Add(values.ContainsKey(name) ? $"{name}!={Quote(GetValue(other, name))}" : $"{name}=\"\"");
        }

        var text = Join(matchers);
        return text.Length <= LengthMax ? text : null;
    }

    private static string CreateMatcher(string name, string[] values, bool listsValues)
    {
        var first = values[0];
        if (values.Length == 1) return $"{name}={Quote(first)}";

        // Find the common prefix and suffix of the values. They may contain only ASCII, so that no surrogate pair is
        // split.
        var shortest = values.Min(value => value.Length);
        var start = 0;
        var end = 0;
        while (start < shortest && IsCommon(start)) start++;
        while (start + end < shortest && IsCommon(^(end + 1))) end++;
        var middles = values.Select(value => RegexLiteral.Of(value[start..^end])).Order(StringComparer.Ordinal);
        var middle = listsValues ? $"({string.Join('|', middles)})" : ".*";
        return $"{name}=~{Quote(RegexLiteral.Of(first[..start]) + middle + RegexLiteral.Of(first[^end..]))}";

        bool IsCommon(Index at) => char.IsAscii(first[at]) && Array.TrueForAll(values, one => one[at] == first[at]);
    }

    private static IEnumerable<string> ListNames(LabelSet stream) => stream.Labels.ToArray().Select(one => one.Name);

    private static string GetValue(LabelSet stream, string name) => stream.TryGet(name, out var value) ? value : "";

    private static string Join(List<string> matchers) => $"{{{string.Join(", ", matchers.Distinct())}}}";

    /// <summary>Quotes a label value. Backticks are escaped, because remedies use them to mark commands.</summary>
    private static string Quote(string value)
    {
        var text = new ArrayBufferWriter<byte>();
        LabelText.WriteQuoted(value, text);
        return Encoding.UTF8.GetString(text.WrittenSpan).Replace("`", @"\x60", StringComparison.Ordinal);
    }
}
