using System.Globalization;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Expressions.LogQl;

/// <summary>Reads queries of Loki's language, as far as Weir answers them; what it does not answer it names.</summary>
/// <remarks>Recursive descent with a depth limit; this type knows selectors and metric queries.</remarks>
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

    // What binds least comes first.
    private static readonly string[][] Operators =
        [["or"], ["and", "unless"], ["==", "!=", ">", ">=", "<", "<="], ["+", "-"], ["*", "/", "%"], ["^"]];

    private const int ComparisonLevel = 2;

    private static readonly string[] Aggregations =
        ["sum", "avg", "min", "max", "count", "stddev", "stdvar", "topk", "bottomk", "sort", "sort_desc"];

    private static readonly string[] LeftOut =
        ["rate_counter", "approx_topk", "variants", "on", "ignoring", "group_left", "group_right"];

    private LogQlParser(string query) : base(query)
    {
    }

    /// <summary>Any query.</summary>
    /// <exception cref="LogQlException">It cannot be understood.</exception>
    public static LogQlQuery Parse(string query)
    {
        var parser = new LogQlParser(query);
        var parsed = parser.ParseQuery();
        parser.ExpectEnd();
        return parsed is NumberQuery
            ? throw parser.Fault("a plain number is not a valid query: use vector()") : parsed;
    }

    /// <summary>A selector with line filters alone: what <c>stage.match</c> takes.</summary>
    /// <exception cref="LogQlException">It is more than that, or cannot be understood.</exception>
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

    /// <summary>A selector alone: what <c>match[]</c> takes.</summary>
    /// <exception cref="LogQlException">It cannot be understood.</exception>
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
        while (Current.Kind is LogQlTokenKind.Sign or LogQlTokenKind.Name && Operators[level].Contains(Current.Text))
            query = ParseOperator(query, level);
        return query;
    }

    private BinaryQuery ParseOperator(LogQlQuery left, int level)
    {
        CountOperator();
        var sign = Take();
        var isBool = level == ComparisonLevel && Current.IsName("bool");
        if (isBool) Take();
        // 2 ^ 3 ^ 2 is 2 ^ 9.
        var right = ParseBinary(sign.Is("^") ? level : level + 1);
        if (left is LogQuery || right is LogQuery)
            throw Fault($"{sign.Text} requires metric queries: wrap the log query in count_over_time or rate", sign);
        if (left is NumberQuery && right is NumberQuery)
            throw Fault("both sides are plain numbers: one must be a metric query or vector()", sign);
        if (level < ComparisonLevel && (left is NumberQuery || right is NumberQuery))
            throw Fault($"{sign.Text} requires series on both sides", sign);
        return new BinaryQuery(sign.Text, left, right, isBool);
    }

    private LogQlQuery ParseOperand() => Current.Kind switch
    {
        LogQlTokenKind.Sign when Current.Is("{") => ParseLogQuery(),
        LogQlTokenKind.Sign when Current.Is("(") => ParseParenthesized(),
        LogQlTokenKind.Number => new NumberQuery(ParseNumber()),
        LogQlTokenKind.Sign when Current.Is("-") && Next.Kind == LogQlTokenKind.Number => ParseNegative(),
        LogQlTokenKind.Name when Current.IsName("label_replace") => ParseLabelReplace(),
        LogQlTokenKind.Name when LeftOut.Contains(Current.Text) =>
            throw Fault($"{Current.Text} is not supported: query Loki directly"),
        LogQlTokenKind.Name when Current.IsName("vector") => ParseVector(),
        LogQlTokenKind.Name when RangeFunctions.Contains(Current.Text) => ParseRangeQuery(),
        LogQlTokenKind.Name when Aggregations.Contains(Current.Text) => ParseAggregate(),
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

    private NumberQuery ParseNegative()
    {
        Take();
        return new NumberQuery(-ParseNumber());
    }

    private LabelReplaceQuery ParseLabelReplace()
    {
        var function = Take().Text;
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
        if (function.Text == "quantile_over_time")
        {
            quantile = ParseNumber();
            Expect(",");
        }

        var selector = ParseSelector();
        // The range may stand behind the selector or behind the stages.
        var range = Current.Is("[") ? ParseRange() : TimeSpan.Zero;
        var stages = ParseStages();
        if (range == TimeSpan.Zero) range = ParseRange();
        var offset = TimeSpan.Zero;
        if (Current.IsName("offset"))
        {
            Take();
            offset = ParseDuration();
        }

        Expect(")");
        var lines = new LogQuery(selector, stages);
        var query = new RangeQuery(function.Text, lines, range, offset) { Quantile = quantile };
        if (query.IsUnwrapped && !NumberFunctions.Contains(function.Text))
            throw Fault($"{function.Text} counts lines: remove unwrap", function);
        if (!query.IsUnwrapped && !LineFunctions.Contains(function.Text))
            throw Fault($"{function.Text} requires numeric values: put | unwrap LABEL before the range", function);
        var grouping = query.IsUnwrapped ? ParseGrouping() : null;
        return query with { By = grouping?.Names, IsWithout = grouping?.IsWithout ?? false };
    }

    private AggregateQuery ParseAggregate()
    {
        var function = Take().Text;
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

    private (IReadOnlyList<string> Names, bool IsWithout)? ParseGrouping()
    {
        if (!Current.IsName("by") && !Current.IsName("without")) return null;
        var isWithout = Take().Text == "without";
        Expect("(");
        var names = new List<string>();
        while (!Current.Is(")"))
        {
            names.Add(TakeName("a label name"));
            if (!Current.Is(")")) Expect(",");
        }

        Expect(")");
        return (names, isWithout);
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
