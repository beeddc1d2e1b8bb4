using Weir.Routing.Expressions.Patterns;
using Weir.Routing.Expressions.Templates;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>A parsed LogQL query: a log query or a metric query.</summary>
public abstract record LogQlQuery;

/// <summary>A log query: <c>{app="x"} |= "error" | json | status >= 500</c>.</summary>
public sealed record LogQuery(StreamSelector Selector, IReadOnlyList<LogStage> Stages) : LogQlQuery
{
    /// <summary>Whether the line filters let a line through.</summary>
    public bool HasLine(ReadOnlySpan<byte> line)
    {
        foreach (var stage in Stages)
            if (stage is LineFilterStage filter && !filter.Filter.IsMatch(line)) return false;
        return true;
    }

    /// <summary>The filters before the first other stage: they see the line as it is stored.</summary>
    internal IEnumerable<LineFilter> LeadingFilters =>
        Stages.TakeWhile(stage => stage is LineFilterStage).Select(stage => ((LineFilterStage)stage).Filter);

    /// <summary>Whether the query may need the text of a line. False if it only filters, drops or keeps labels and
    /// metadata.</summary>
    internal bool ReadsLines => !Stages.All(stage => stage is LabelFilterStage or LabelListStage);
}

/// <summary><c>rate({app="x"}[5m])</c>, <c>max_over_time({app="x"} | json | unwrap took [5m]) by (path)</c></summary>
/// <param name="Function">The range function. It either counts lines, or aggregates the numbers from an
/// <see cref="UnwrapStage"/>.</param>
public sealed record RangeQuery(string Function, LogQuery Lines, TimeSpan Range, TimeSpan Offset) : LogQlQuery
{
    public bool IsUnwrapped => Lines.Stages.Any(stage => stage is UnwrapStage);

    /// <summary>The first argument of quantile_over_time.</summary>
    public double Quantile { get; init; }

    /// <summary>The labels of <c>by</c>, or of <c>without</c> if <see cref="IsWithout"/> is set. Null if there is no
    /// grouping, so that series keep all labels.</summary>
    public IReadOnlyList<string>? By { get; init; }

    public bool IsWithout { get; init; }
}

/// <summary><c>sum by (app) (rate(…))</c></summary>
/// <param name="Function">sum, avg, min, max, count, stddev, stdvar, topk, bottomk, sort or sort_desc.</param>
/// <param name="By">The labels of <c>by</c>, or of <c>without</c> if <paramref name="IsWithout"/> is set. Null if the
/// query has neither clause, so that all series form one group.</param>
/// <param name="Count">The k of topk and bottomk.</param>
public sealed record AggregateQuery(
    string Function, LogQlQuery Inner, IReadOnlyList<string>? By, bool IsWithout, int Count) : LogQlQuery;

/// <summary><c>label_replace(rate(…), "to", "$1", "from", "(.*):.*")</c></summary>
internal sealed record LabelReplaceQuery(
    LogQlQuery Inner, string Target, GoReplacement Replacement, string Source, GoRegex Pattern) : LogQlQuery;

/// <summary>A number, or the result of arithmetic on numbers.</summary>
public sealed record NumberQuery(double Value) : LogQlQuery;

/// <summary><c>vector(1)</c>: a series without labels.</summary>
public sealed record VectorQuery(double Value) : LogQlQuery;

/// <summary>A binary operation, such as <c>sum(rate(…)) / sum(rate(…)) > 0.1</c>. By default it pairs series with the
/// same labels.</summary>
/// <param name="Operator">Arithmetic, a comparison, or one of and, or, unless.</param>
/// <param name="IsBool">With the <c>bool</c> modifier, a comparison returns 1 or 0. Without it, a comparison filters
/// the values.</param>
public sealed record BinaryQuery(string Operator, LogQlQuery Left, LogQlQuery Right, bool IsBool) : LogQlQuery
{
    internal VectorMatching Matching { get; init; } = VectorMatching.AllLabels;
}

/// <summary>The cardinality of a vector match: the default, <c>group_left</c> or <c>group_right</c>.</summary>
internal enum MatchCardinality : byte { OneToOne, ManyToOne, OneToMany }

/// <summary><c>on (app) group_left (team)</c></summary>
/// <param name="IsOn">Only <paramref name="Labels"/> are compared; otherwise all other labels are.</param>
/// <param name="Included">Labels that the result gets from the "one" side.</param>
internal sealed record VectorMatching(
    bool IsOn, IReadOnlyList<string> Labels, MatchCardinality Cardinality, IReadOnlyList<string> Included)
{
    public static readonly VectorMatching AllLabels = new(IsOn: false, [], MatchCardinality.OneToOne, []);
}

/// <summary>A stage in the pipeline of a log query.</summary>
public abstract record LogStage;

/// <summary><c>|= "a" or "b"</c></summary>
public sealed record LineFilterStage(LineFilter Filter) : LogStage;

/// <summary><c>| json</c> or <c>| json status="response.status"</c>.</summary>
/// <param name="Wanted">The label and the JSON path of each field to extract. If empty, all fields are
/// extracted.</param>
public sealed record JsonLineStage(IReadOnlyList<KeyValuePair<string, string>> Wanted) : LogStage
{
    internal IReadOnlyList<(string Label, LogQlJsonPath Path)> Paths { get; } =
        [.. Wanted.Select(one => (one.Key, LogQlJsonPath.Parse(one.Value) ?? new LogQlJsonPath([(one.Value, 0)])))];
}

/// <summary><c>| logfmt</c> or <c>| logfmt status, code="status"</c>.</summary>
public sealed record LogfmtLineStage(IReadOnlyList<KeyValuePair<string, string>> Wanted) : LogStage
{
    /// <summary><c>--strict</c>: parsing stops at a word that is not a pair, and the line gets an error
    /// label.</summary>
    internal bool IsStrict { get; init; }

    /// <summary><c>--keep-empty</c>: a key without a value becomes a label too.</summary>
    internal bool KeepsEmpty { get; init; }
}

/// <summary><c>| unpack</c> undoes <c>stage.pack</c>.</summary>
internal sealed record UnpackStage : LogStage;

/// <summary><c>| decolorize</c></summary>
internal sealed record DecolorizeLineStage : LogStage;

/// <summary><c>| level="error" and duration > 10s</c></summary>
public sealed record LabelFilterStage(LabelFilter Filter) : LogStage;

/// <summary><c>| line_format "{{.method}} {{.path}}"</c></summary>
/// <param name="Parts">Literal text at even indexes, and label names at odd indexes.</param>
public sealed record LineFormatStage(IReadOnlyList<string> Parts) : LogStage
{
    /// <summary>Used instead of the parts if the format has more than literal text and labels; otherwise
    /// null.</summary>
    internal GoTemplate? Template { get; init; }
}

/// <summary><c>| label_format a=b, c="{{.d}}!"</c></summary>
public sealed record LabelFormatStage(IReadOnlyList<LabelFormat> Labels) : LogStage;

/// <param name="Parts">Alternating literal text and label names, as in <see cref="LineFormatStage"/>.</param>
/// <param name="IsRename">Whether this is a rename, <c>a=b</c>. The source label, which is the second part, is then
/// removed.</param>
public sealed record LabelFormat(string Label, IReadOnlyList<string> Parts, bool IsRename)
{
    /// <inheritdoc cref="LineFormatStage.Template"/>
    internal GoTemplate? Template { get; init; }
}

/// <summary><c>| regexp "(?P&lt;status>\d+)"</c></summary>
public sealed record RegexpCaptureStage(GoRegex Pattern) : LogStage;

/// <summary><c>| pattern "&lt;ip> - &lt;_>"</c></summary>
public sealed record PatternCaptureStage(LinePattern Pattern) : LogStage;

/// <summary><c>| unwrap duration(took)</c>: uses the label's number as the line's sample in a range function.</summary>
public sealed record UnwrapStage(string Label, NumberUnit Unit) : LogStage;

/// <summary><c>| drop a, b</c> and <c>| keep a, b</c>.</summary>
public sealed record LabelListStage(IReadOnlyList<string> Names, bool IsKeep) : LogStage
{
    /// <summary>Entries such as <c>level="debug"</c>, which drop or keep a label only if its value matches.</summary>
    internal IReadOnlyList<LabelMatcher> Matchers { get; init; } = [];
}

/// <summary>A condition on labels.</summary>
public abstract record LabelFilter;

public sealed record BothFilter(LabelFilter Left, LabelFilter Right) : LabelFilter;

public sealed record EitherFilter(LabelFilter Left, LabelFilter Right) : LabelFilter;

/// <summary>Compares a label's text as a stream selector does.</summary>
public sealed record TextFilter(LabelMatcher Matcher) : LabelFilter;

/// <summary>Compares a label's number; durations are seconds, sizes bytes.</summary>
public sealed record NumberFilter(string Label, string Comparison, double Value, NumberUnit Unit) : LabelFilter;

/// <summary><c>client = ip("10.0.0.0/8")</c></summary>
internal sealed record AddressFilter(string Label, AddressRange Range, bool IsNegated) : LabelFilter;

public enum NumberUnit : byte { None, Duration, Bytes }
