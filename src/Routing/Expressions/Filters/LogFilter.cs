using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Which lines somebody wants: terms that all hold, or a query of LogQL. Immutable.</summary>
/// <remarks>Ask <see cref="Selects"/> once a stream, and a <see cref="FilterMatcher"/> for its lines. Streams may come
/// with or without <see cref="ServiceName"/>.</remarks>
internal sealed record LogFilter
{
    /// <summary>Characters of its text.</summary>
    public const int LengthMax = 4096;

    public const int AllLevels = (1 << LineLevels.Count) - 1;

    public static LogFilter All { get; } = new();

    public IReadOnlyList<TextTerm> Texts { get; init; } = [];

    public IReadOnlyList<FieldTerm> Fields { get; init; } = [];

    /// <summary>Bit n is set where lines of <see cref="LineLevel"/> n are wanted.</summary>
    public int Levels { get; init; } = AllLevels;

    /// <summary>Null unless it is written in LogQL; then it has no terms.</summary>
    public LogQuery? Query { get; init; }

    /// <summary>The query names <see cref="LineLevels.Detected"/>.</summary>
    public bool DetectsLevel { get; init; }

    /// <summary>It has wildcards, alternatives, comparisons or dotted names, which older nodes read as plain
    /// text.</summary>
    public bool HasOperators { get; init; }

    /// <summary>The id of the one kind of error that is wanted. Only <see cref="ParseSearch"/> sets it, and the caller
    /// applies it, because it takes whole entries.</summary>
    public ulong? ErrorKind { get; init; }

    /// <summary>The ids of <c>error_kind!=ID</c>. With any, the filter selects the errors of all other kinds.</summary>
    public IReadOnlyList<ulong> ExcludedKinds { get; init; } = [];

    public bool SelectsErrorKinds => ErrorKind is not null || ExcludedKinds.Count > 0;

    /// <summary>It has <c>service=SCOPE/NAME</c>.</summary>
    public bool HasScopedService => Fields.Any(term => term.ShownService?.HasScope == true);

    /// <summary>Selects streams by <see cref="StreamOrigin.GetHost"/>; null selects all.</summary>
    public Func<string, bool>? AcceptsHost { get; init; }

    /// <summary>It has words, phrases or stages.</summary>
    public bool ReadsText => Texts.Count > 0 || Query?.Stages.Count > 0;

    /// <exception cref="LogQlException">It cannot be understood; the message says what was expected.</exception>
    public static LogFilter Parse(string text) => new LogFilterParser(text).Parse();

    /// <summary>Unlike in an alert rule, <c>service=</c> accepts every name that Weir prints.</summary>
    /// <exception cref="LogQlException">The filter is invalid.</exception>
    public static LogFilter ParseTail(string text) => new LogFilterParser(text) { AcceptsShownNames = true }.Parse();

    /// <summary>Like <see cref="ParseTail"/>, and also accepts <c>error_kind=ID</c>.</summary>
    /// <exception cref="LogQlException">It cannot be understood; the message says what was expected.</exception>
    public static LogFilter ParseSearch(string text) =>
        new LogFilterParser(text) { AcceptsErrorKind = true, AcceptsShownNames = true }.Parse();

    /// <summary>Rewrites a filter so that its words also match inside longer words. Plain words become phrases, which
    /// nodes of every version understand.</summary>
    /// <exception cref="LogQlException">The filter is invalid.</exception>
    public static string ToContains(string text) =>
        new LogFilterParser(text) { AcceptsErrorKind = true }.RewriteToContains();

    /// <summary>Writes a text as a phrase.</summary>
    public static string Quote(string text) =>
        $"\"{text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    public bool Wants(LineLevel level) => (Levels & (1 << (int)level)) != 0;

    /// <returns>False when no line of the stream matches.</returns>
    public bool Selects(LabelSet stream)
    {
        if (AcceptsHost?.Invoke(StreamOrigin.GetHost(stream)) == false) return false;
        foreach (var field in Fields)
            if (field.Decide(stream) == false) return false;
        foreach (var matcher in Query?.Selector.Matchers ?? [])
        {
            var isMissing = !stream.TryGet(matcher.Name, out var value);
            if (!matcher.IsMatch(isMissing && matcher.Name == ServiceName.Name ? ServiceName.Of(stream) : value))
                return false;
        }

        return true;
    }

    /// <inheritdoc cref="FieldTerm.SelectsPod"/>
    public bool SelectsPod(LabelSet stream, ReadOnlySpan<byte> pod)
    {
        for (var i = 0; i < Fields.Count; i++)
            if (!Fields[i].SelectsPod(stream, pod)) return false;
        return true;
    }

    /// <summary>Whether <see cref="SelectsPod"/> can rule out lines of a selected stream.</summary>
    public bool DependsOnPod(LabelSet stream) =>
        Fields.Any(field => field.ShownService is not null && field.Decide(stream) is null);

    /// <summary>Whether the level and <see cref="SelectsPod"/> say which lines of a selected stream match.</summary>
    public bool IsDecidedByLevelAndPod(LabelSet stream) =>
        !ReadsText && Fields.All(field => field.ShownService is not null || field.Decide(stream) is not null);

    /// <summary>Whether the level alone says which lines of a selected stream match: counts by level answer
    /// then.</summary>
    public bool IsDecidedByLevel(LabelSet stream) =>
        !ReadsText && Fields.All(field => field.Decide(stream) is not null);

    /// <summary>Whether the labels match, for who has no lines to look at.</summary>
    public bool MatchesLabels(LabelSet stream) =>
        Selects(stream) && Wants(LineLevels.OfStream(stream) ?? LineLevel.Unknown)
        && Fields.All(field => field.Decide(stream) ?? field.IsMatch(stream, [], []));
}
