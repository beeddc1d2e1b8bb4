using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Delivery.Counting;

/// <summary>A prefilter for a rule: every matching entry contains one of these ASCII words, ignoring case, in its line
/// or its metadata.</summary>
/// <param name="MayBeEscaped">Whether the filter decodes escapes, so that a line with escapes can match without
/// containing a word.</param>
/// <param name="AppliesTo">False for a stream whose labels can satisfy the filter instead.</param>
internal sealed record KeywordSet(string[] Words, bool MayBeEscaped, Func<LabelSet, bool> AppliesTo)
{
    /// <summary>The only letters outside ASCII that <c>(?i)</c> treats as ASCII letters.</summary>
    private const int LongS = 0x17f, KelvinSign = 0x212a;

    /// <returns>Null if every line has to be tested.</returns>
    public static KeywordSet? Find(LogFilter filter)
    {
        var ofTerms = filter.Texts.Select(term =>
            term.AnyOf.Select(pattern => pattern.Parts.MaxBy(part => part.Length)!).ToArray());
        var words = Choose(filter.Query?.LeadingFilters.Select(FindInLineFilter) ?? ofTerms);
        if (words.Length > 0) return new KeywordSet(words, MayBeEscaped: filter.Query is null, _ => true);
        var ofFields = filter.Fields.Select(field =>
            new KeywordSet([field.Required ?? ""], true, stream => field.Decide(stream) is null));
        return ofFields.Concat(FindInLabelFilters(filter.Query)).LastOrDefault(one => IsUsable(one.Words));
    }

    /// <summary>Whether the text contains a long s (U+017F) or a Kelvin sign (U+212A). A case-insensitive regular
    /// expression matches them as s and k, so the search for ASCII keywords could miss a matching line.</summary>
    public static bool HasLookalikes(ReadOnlySpan<byte> text) =>
        !Ascii.IsValid(text) && (text.IndexOf("\u017f"u8) >= 0 || text.IndexOf("\u212a"u8) >= 0);

    private static string[] FindInLineFilter(LineFilter filter) =>
        filter.IsNegated || filter.Addresses.Length + filter.PatternFilters.Length > 0 ? [] : Join(
            filter.Texts.Select(text => new[] { Encoding.UTF8.GetString(text) })
                .Concat(filter.Patterns.Select(FindInRegex)));

    /// <summary>Derives keywords from label filters. A parser copies its values from the line, so this is valid up to
    /// the first stage that rewrites the line or the labels.</summary>
    private static IEnumerable<KeywordSet> FindInLabelFilters(LogQuery? query) =>
        from stage in (query?.Stages ?? []).TakeWhile(stage => stage is LineFilterStage or LabelFilterStage
            or JsonLineStage or LogfmtLineStage or RegexpCaptureStage or PatternCaptureStage)
        let matcher = ((stage as LabelFilterStage)?.Filter as TextFilter)?.Matcher
        where matcher is { Kind: MatchKind.Equal or MatchKind.Regex }
            and { Name: not (LineLevels.Detected or ServiceName.Name or ['_', '_', ..]) }
        select new KeywordSet(
            matcher.Pattern is { } regex ? FindInRegex(regex) : [matcher.Value], true,
            stream => !stream.TryGet(matcher.Name, out _));

    private static string[] FindInRegex(GoRegex regex) =>
        FindInNode(PatternParser.Parse(regex.Pattern, PatternFlags.None, out _));

    private static string[] FindInNode(PatternNode node) => node switch
    {
        PatternNode.Group group => FindInNode(group.Item),
        PatternNode.Repeat { Least: > 0 } repeat => FindInNode(repeat.Item),
        PatternNode.Choice choice => Join(choice.Items.Select(FindInNode)),
        PatternNode.Sequence sequence => Choose(
            string.Concat(sequence.Items.Select(GetLetter)).Split('\0').Select(run => new[] { run })
                .Concat(sequence.Items.Select(FindInNode))),
        _ => [],
    };

    /// <returns>NUL unless the node matches one ASCII character, in one case or both.</returns>
    private static char GetLetter(PatternNode node) =>
        node is PatternNode.Set { Ranges.Ranges: [var (first, _), ..] ranges } && first < 0x80
        && ranges.All(range => range.Low == range.High
            && (range.Low == first || range.Low == char.ToLowerInvariant((char)first)
                || range.Low is LongS or KelvinSign))
            ? (char)first : '\0';

    private static string[] Join(IEnumerable<string[]> alternatives) =>
        alternatives.ToList() is var all && all.TrueForAll(IsUsable) ? [.. all.SelectMany(words => words)] : [];

    /// <summary>Chooses the candidate whose shortest word is longest, because longer words are rarer. A tie goes to the
    /// later one, which tends to be a value rather than a field name.</summary>
    private static string[] Choose(IEnumerable<string[]> candidates) =>
        candidates.Where(IsUsable).Reverse().MaxBy(words => words.Min(word => word.Length)) ?? [];

    private static bool IsUsable(string[] words) => words.Length is > 0 and <= KeywordIndex.WordsEachMax
        && words.All(word => word.Length >= KeywordIndex.WordLengthMin && Ascii.IsValid(word));
}
