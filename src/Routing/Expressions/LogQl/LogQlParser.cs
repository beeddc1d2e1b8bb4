using System.Globalization;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Parses the part of LogQL that Weir supports. The error for an unsupported feature names that
/// feature.</summary>
/// <remarks>A recursive descent parser with a depth limit. This class parses selectors and metric queries, and its base
/// class parses the stages.</remarks>
public sealed class LogQlParser : LogStageParser
{
    private static readonly string[] LineFunctions =
        ["count_over_time", "rate", "bytes_over_time", "bytes_rate", "absent_over_time"];

    private static readonly string[] NumberFunctions =
    [
        "rate", "sum_over_time", "avg_over_time", "min_over_time", "max_over_time", "first_over_time", "last_over_time",
        "stddev_over_time", "stdvar_over_time", "quantile_over_time", "absent_over_time",
    ];

    private static readonly string[] RangeFunctions = [.. LineFunctions.Union(NumberFunctions)];

    // Ordered by precedence, lowest first.
    private static readonly string[][] Operators =
        [["or"], ["and", "unless"], ["==", "!=", ">", ">=", "<", "<="], ["+", "-"], ["*", "/", "%"], ["^"]];

    private const int ComparisonLevel = 2;

    private static readonly string[] Aggregations =
        ["sum", "avg", "min", "max", "count", "stddev", "stdvar", "topk", "bottomk", "sort", "sort_desc"];

    private static readonly string[] LeftOut = ["rate_counter", "approx_topk", "variants"];

    private LogQlParser(string query) : base(query)
    {
    }

    /// <summary>Parses a log query or a metric query.</summary>
    /// <exception cref="LogQlException">The query is invalid or not supported.</exception>
    public static LogQlQuery Parse(string query)
    {
        var parser = new LogQlParser(query);
        var parsed = parser.ParseQuery();
        parser.ExpectEnd();
        return parsed;
    }

    /// <summary>Parses a selector followed only by line filters, as <c>stage.match</c> accepts it.</summary>
    /// <exception cref="LogQlException">The query is invalid, or has other stages.</exception>
    public static LogQuery ParseMatcher(string query)
    {
        var parser = new LogQlParser(query);
        var selector = parser.ParseSelector();
        var filters = new List<LogStage>();
        while (parser.AtLineFilter()) filters.Add(parser.ParseLineFilter());
        if (parser.Current.Kind != LogQlTokenKind.End)
        {
            throw parser.Fault(
                $"unexpected {parser.Current}: a match accepts only a selector and the line filters |= != |~ !~");
        }

        return new LogQuery(selector, filters);
    }

    /// <summary>Parses a selector without stages, as the parameter <c>match[]</c> accepts it.</summary>
    /// <exception cref="LogQlException">The selector is invalid.</exception>
    public static StreamSelector ParseSelectorAlone(string query)
    {
        var parser = new LogQlParser(query);
        var selector = parser.ParseSelector();
        parser.ExpectEnd();
        return selector;
    }

    private LogQlQuery ParseQuery()
    {
        Enter();
        var query = ParseBinary(0);
        Leave();
        return query;
    }

    private LogQlQuery ParseBinary(int level)
    {
        if (level == Operators.Length) return ParseOperand();
        var query = ParseBinary(level + 1);
        while (Operators[level].Contains(Current.Keyword)) query = ParseOperator(query, level);
        return query;
    }

    private LogQlQuery ParseOperator(LogQlQuery left, int level)
    {
        CountOperator();
        var sign = Take();
        var isBool = TryTake("bool");
        var matching = ParseMatching();
        // ^ is right-associative: 2 ^ 3 ^ 2 is 2 ^ 9.
        var right = ParseBinary(sign.Is("^") ? level : level + 1);
        if (left is LogQuery || right is LogQuery)
            throw Fault($"{sign.Text} requires metric queries: wrap the log query in count_over_time or rate", sign);
        if (level < ComparisonLevel && (left is NumberQuery || right is NumberQuery))
            throw Fault($"{sign.Text} requires series on both sides", sign);
        return left is NumberQuery one && right is NumberQuery other
            ? new NumberQuery(BinaryOperators.Apply(sign.Text, one.Value, other.Value))
            : new BinaryQuery(sign.Keyword, left, right, isBool) { Matching = matching };
    }

    private VectorMatching ParseMatching()
    {
        var isOn = TryTake("on");
        if (!isOn && !TryTake("ignoring")) return VectorMatching.AllLabels;
        var labels = ParseLabelNames();
        var cardinality = TryTake("group_left") ? MatchCardinality.ManyToOne
            : TryTake("group_right") ? MatchCardinality.OneToMany : MatchCardinality.OneToOne;
        var hasIncluded = cardinality != MatchCardinality.OneToOne && Current.Is("(");
        return new VectorMatching(isOn, labels, cardinality, hasIncluded ? ParseLabelNames() : []);
    }

    private LogQlQuery ParseOperand() => Current.Keyword switch
    {
        "{" => ParseLogQuery(),
        "(" => ParseParenthesized(),
        "+" or "-" => new NumberQuery(TakeSign() * ParseNumber()),
        "" when Current.Kind == LogQlTokenKind.Number => new NumberQuery(ParseNumber()),
        "label_replace" => ParseLabelReplace(),
        "vector" => ParseVector(),
        "group_left" or "group_right" => throw Fault($"{Current.Text} requires on (…) or ignoring (…) before it"),
        var name when LeftOut.Contains(name) => throw Fault($"{name} is not supported: query Loki directly"),
        var name when RangeFunctions.Contains(name) => ParseRangeQuery(),
        var name when Aggregations.Contains(name) => ParseAggregate(),
        _ => throw Fault($"unexpected {Current}: a query begins with {{, or with one of "
            + string.Join(", ", RangeFunctions.Concat(Aggregations).Append("vector"))),
    };

    private VectorQuery ParseVector()
    {
        Take();
        Expect("(");
        var value = ParseNumber();
        Expect(")");
        return new VectorQuery(value);
    }

    private LabelReplaceQuery ParseLabelReplace()
    {
        var function = Take().Keyword;
        Expect("(");
        var inner = ParseSeries(function);
        var texts = new string[3];
        for (var i = 0; i < texts.Length; i++)
        {
            Expect(",");
            texts[i] = TakeText();
        }

        Expect(",");
        var pattern = TakePattern(isAnchored: true);
        Expect(")");
        return new LabelReplaceQuery(inner, texts[0], new GoReplacement(texts[1]), texts[2], pattern);
    }

    private LogQlQuery ParseSeries(string function) => ParseQuery() is not (LogQuery or NumberQuery) and var inner
        ? inner : throw Fault($"{function} requires a metric query: wrap the log query in count_over_time or rate");

    private double ParseNumber() => Current.Kind == LogQlTokenKind.Number
        ? double.Parse(Take().Text, NumberStyles.Float, CultureInfo.InvariantCulture)
        : throw Fault($"expected a number, found {Current}");

    private LogQlQuery ParseParenthesized()
    {
        Expect("(");
        var inner = ParseQuery();
        Expect(")");
        return inner;
    }

    private LogQuery ParseLogQuery()
    {
        var query = new LogQuery(ParseSelector(), ParseStages());
        return query.Stages.Any(stage => stage is UnwrapStage)
            ? throw Fault("unwrap requires a range aggregation, such as sum_over_time") : query;
    }

    private RangeQuery ParseRangeQuery()
    {
        var function = Take();
        Expect("(");
        var quantile = 0.0;
        if (function.Keyword == "quantile_over_time")
        {
            quantile = ParseNumber();
            Expect(",");
        }

        var query = ParseLogRange(function.Keyword) with { Quantile = quantile };
        if (query.Range == TimeSpan.Zero) throw Fault($"expected a range such as [5m], found {Current}");
        Expect(")");
        if (query.IsUnwrapped && !NumberFunctions.Contains(function.Keyword))
            throw Fault($"{function.Keyword} counts lines: remove unwrap", function);
        if (!query.IsUnwrapped && !LineFunctions.Contains(function.Keyword))
            throw Fault($"{function.Keyword} requires numeric values: put | unwrap LABEL before the range", function);
        var grouping = query.IsUnwrapped ? ParseGrouping() : null;
        return query with { By = grouping?.Names, IsWithout = grouping?.IsWithout ?? false };
    }

    /// <summary>Parses the log query inside a range function. The range, such as <c>[5m]</c>, can follow the selector,
    /// the stages, or parentheses around them.</summary>
    /// <returns>The query. Its range is zero if no range has been read yet.</returns>
    private RangeQuery ParseLogRange(string function)
    {
        Enter();
        var isNested = TryTake("(");
        var query = isNested ? ParseLogRange(function)
            : new RangeQuery(function, new LogQuery(ParseSelector(), []), TimeSpan.Zero, TimeSpan.Zero);
        if (isNested) Expect(")");
        Leave();
        query = ParseWindow(query);
        var lines = query.Lines with { Stages = [.. query.Lines.Stages, .. ParseStages()] };
        return ParseWindow(query with { Lines = lines });
    }

    private RangeQuery ParseWindow(RangeQuery query)
    {
        if (query.Range == TimeSpan.Zero && Current.Is("[")) query = query with { Range = ParseRange() };
        return query.Range != TimeSpan.Zero && query.Offset == TimeSpan.Zero && TryTake("offset")
            ? query with { Offset = TryTake("-") ? -ParseDuration() : ParseDuration() } : query;
    }

    private AggregateQuery ParseAggregate()
    {
        var function = Take().Keyword;
        var grouping = ParseGrouping();
        Expect("(");
        var count = 0;
        if (function is "topk" or "bottomk")
        {
            var number = Take();
            var isCount = int.TryParse(number.Text, NumberStyles.None, CultureInfo.InvariantCulture, out count);
            if (!isCount || count == 0)
                throw Fault($"{function} requires the number of series as its first argument", number);
            Expect(",");
        }

        var inner = ParseSeries(function);
        Expect(")");
        grouping ??= ParseGrouping();
        return new AggregateQuery(function, inner, grouping?.Names, grouping?.IsWithout ?? false, count);
    }

    private (IReadOnlyList<string> Names, bool IsWithout)? ParseGrouping() =>
        TryTake("by") ? (ParseLabelNames(), false) : TryTake("without") ? (ParseLabelNames(), true) : null;

    private List<string> ParseLabelNames()
    {
        Expect("(");
        var names = new List<string>();
        while (!Current.Is(")"))
        {
            names.Add(TakeName("a label name"));
            if (!Current.Is(")")) Expect(",");
        }

        Expect(")");
        return names;
    }

    private StreamSelector ParseSelector()
    {
        Expect("{");
        var matchers = new List<LabelMatcher>();
        while (!Current.Is("}"))
        {
            matchers.Add(ParseLabelMatcher(TakeName("a label name")));
            if (!Current.Is("}")) Expect(",");
        }

        Expect("}");
        return new StreamSelector(matchers);
    }

    private TimeSpan ParseRange()
    {
        Expect("[");
        var range = ParseDuration();
        Expect("]");
        return range > TimeSpan.Zero ? range : throw Fault("a range must be greater than zero");
    }

    private TimeSpan ParseDuration()
    {
        var token = Take();
        return LogQlQuantity.TryDuration(token.Text, out var duration)
            ? duration : throw Fault($"unexpected {token}: a duration is written as 5m or 1h30m", token);
    }
}
