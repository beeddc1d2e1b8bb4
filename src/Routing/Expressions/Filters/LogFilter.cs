using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Expressions.Filters;

/// <summary>Selects lines, either by terms that must all match or by a LogQL query. Immutable.</summary>
/// <remarks>Call <see cref="Selects"/> once per stream, and use a <see cref="FilterMatcher"/> for its lines. A stream
/// may or may not have the <see cref="ServiceName"/> label.</remarks>
internal sealed record LogFilter
{
    /// <summary>The most characters in the text of a filter.</summary>
    public const int LengthMax = 4096;

    public const int AllLevels = (1 << LineLevels.Count) - 1;

    public static LogFilter All { get; } = new();

    public IReadOnlyList<TextTerm> Texts { get; init; } = [];

    public IReadOnlyList<FieldTerm> Fields { get; init; } = [];

    /// <summary>Bit n is set where lines of <see cref="LineLevel"/> n are wanted.</summary>
    public int Levels { get; init; } = AllLevels;

    /// <summary>The query, if the filter is written in LogQL; otherwise null. A filter with a query has no
    /// terms.</summary>
    public LogQuery? Query { get; init; }

    /// <summary>Whether the query mentions the label <see cref="LineLevels.Detected"/>.</summary>
    public bool DetectsLevel { get; init; }

    /// <summary>The id from <c>error_kind=ID</c>. Only <see cref="ParseSearch"/> sets it. The caller applies it,
    /// because the test needs whole entries.</summary>
    public ulong? ErrorKind { get; init; }

    /// <summary>The ids from <c>error_kind!=ID</c>. If there are any, the filter selects the errors of all other
    /// kinds.</summary>
    public IReadOnlyList<ulong> ExcludedKinds { get; init; } = [];

    public bool SelectsErrorKinds => ErrorKind is not null || ExcludedKinds.Count > 0;

    /// <summary>Selects streams by <see cref="StreamOrigin.GetHost"/>; null selects all.</summary>
    public Func<string, bool>? AcceptsHost { get; init; }

    /// <summary>Whether the filter has words, phrases or LogQL stages.</summary>
    public bool ReadsText => Texts.Count > 0 || Query?.Stages.Count > 0;

    /// <exception cref="LogQlException">The filter is invalid. The message says what was expected.</exception>
    public static LogFilter Parse(string text) => new LogFilterParser(text).Parse();

    /// <summary>Parses the filter of a live tail. Unlike in an alert rule, <c>service=</c> accepts every name that Weir
    /// prints.</summary>
    /// <exception cref="LogQlException">The filter is invalid.</exception>
    public static LogFilter ParseTail(string text) => new LogFilterParser(text) { AcceptsShownNames = true }.Parse();

    /// <summary>Like <see cref="ParseTail"/>, and also accepts <c>error_kind=ID</c>.</summary>
    /// <exception cref="LogQlException">The filter is invalid. The message says what was expected.</exception>
    public static LogFilter ParseSearch(string text) =>
        new LogFilterParser(text) { AcceptsErrorKind = true, AcceptsShownNames = true }.Parse();

    /// <summary>Rewrites a filter so that its words also match inside longer words. Plain words become phrases, which
    /// nodes of every version understand.</summary>
    /// <exception cref="LogQlException">The filter is invalid.</exception>
    public static string ToContains(string text) =>
        new LogFilterParser(text) { AcceptsErrorKind = true }.RewriteToContains();

    /// <summary>Quotes and escapes a text, so that a filter reads it as a phrase.</summary>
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

    /// <summary>Whether a line's level and pod alone decide if it matches, so that the lines of this selected stream
    /// need not be read.</summary>
    public bool IsDecidedByLevelAndPod(LabelSet stream) =>
        !ReadsText && Fields.All(field => field.ShownService is not null || field.Decide(stream) is not null);

    /// <summary>Whether the level alone decides which lines of a selected stream match, so that counts by level can
    /// answer the query.</summary>
    public bool IsDecidedByLevel(LabelSet stream) =>
        !ReadsText && Fields.All(field => field.Decide(stream) is not null);

    /// <summary>Whether the stream's labels match the filter. For callers that have labels but no lines.</summary>
    public bool MatchesLabels(LabelSet stream) =>
        Selects(stream) && Wants(LineLevels.OfStream(stream) ?? LineLevel.Unknown)
        && Fields.All(field => field.Decide(stream) ?? field.IsMatch(stream, [], []));
}
