using System.Buffers;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Delivery.Pushing.Backends.Loki.Lookups;

/// <summary>Builds a few selectors that cover many streams. Streams with the same label names share a selector, which
/// matches each label by its value or a list of values.</summary>
/// <remarks>If a selector also matches other streams, that costs only time, because results are compared label by
/// label.</remarks>
internal static class StreamSelectors
{
    /// <summary>The maximum length of a selector. Even if URL encoding triples it, it stays below the 8 KiB that
    /// proxies accept.</summary>
    public const int SelectorCharactersMax = 2048;

    public static IReadOnlyList<(string Selector, IReadOnlyList<DoubtfulStream> Streams)> Of(
        IEnumerable<DoubtfulStream> streams)
    {
        var selectors = new List<(string, IReadOnlyList<DoubtfulStream>)>();
        foreach (var group in streams.GroupBy(stream => stream.Signature, StringComparer.Ordinal))
            Add([.. group], selectors);
        return selectors;
    }

    /// <summary>Builds one selector for all streams with the same label names. A label with too many values matches any
    /// value.</summary>
    public static IReadOnlyList<(string Selector, IReadOnlyList<DoubtfulStream> Streams)> CreateBroad(
        IEnumerable<DoubtfulStream> streams)
    {
        var selectors = new List<(string, IReadOnlyList<DoubtfulStream>)>();
        foreach (var group in streams.GroupBy(stream => stream.Signature, StringComparer.Ordinal))
        {
            DoubtfulStream[] alike = [.. group];
            var names = alike[0].Labels.Keys;
            var lengthMax = SelectorCharactersMax / names.Count();
            var matchers = names.Select(name =>
            {
                var exact = MatcherOf(name, alike);
                return exact.Length < lengthMax ? exact : $"{name}=~\".+\"";
            });
            selectors.Add(($"{{{string.Join(',', matchers)}}}", alike));
        }

        return selectors;
    }

    private static void Add(
        DoubtfulStream[] streams, List<(string, IReadOnlyList<DoubtfulStream>)> selectors)
    {
        var matchers = streams[0].Labels.Keys.Order(StringComparer.Ordinal)
            .Select(name => MatcherOf(name, streams)).ToList();
        if (Length(matchers) > SelectorCharactersMax && streams.Length > 1)
        {
            Add(streams[..(streams.Length / 2)], selectors);
            Add(streams[(streams.Length / 2)..], selectors);
            return;
        }

        // If a single stream is too long, drop its longest matchers. A selector may match more streams than needed.
        while (Length(matchers) > SelectorCharactersMax && matchers.Count > 1)
            matchers.Remove(matchers.MaxBy(matcher => matcher.Length)!);
        selectors.Add(($"{{{string.Join(',', matchers)}}}", streams));
    }

    private static int Length(List<string> matchers) => matchers.Sum(matcher => matcher.Length + 1) + 1;

    private static string MatcherOf(string name, DoubtfulStream[] streams)
    {
        var values = streams.Select(stream => stream.Labels[name]).Distinct(StringComparer.Ordinal).ToList();
        return values.Count == 1
            ? $"{name}={Quote(values[0])}"
            : $"{name}=~{Quote(string.Join('|', values.Select(RegexLiteral.Of)))}";
    }

    public static string Quote(string value)
    {
        var text = new ArrayBufferWriter<byte>(value.Length + 16);
        LabelText.WriteQuoted(value, text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
