using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Evaluates LogQL metric queries. Each step aggregates the entries in its range.</summary>
internal sealed class MetricEvaluation(Action<EntryQuery, Action<FoundEntry>> read)
{
    /// <summary>The limit on steps in one response, as in Loki.</summary>
    public const int StepsMax = 11_000;

    /// <summary>The limit on series in one query.</summary>
    public const int SeriesMax = 10_000;

    /// <summary>The limit on values, series times steps, in one query. Two million take 48 MB.</summary>
    public const int ValuesMax = 2_000_000;

    private const string UnwrappedCopy = "__unwrapped__";

    private static readonly Dictionary<string, string> NoLabels = [];

    private int _series;
    private int _values;

    /// <param name="steps">The ascending evaluation times, in ns since the epoch.</param>
    /// <exception cref="StoreLimitException">The answer has too many series, or a match is ambiguous.</exception>
    public IReadOnlyList<StoreSeries> Evaluate(LogQlQuery query, IReadOnlyList<long> steps) => query switch
    {
        RangeQuery { Function: "absent_over_time" } range => EvaluateAbsence(range, steps),
        RangeQuery range => EvaluateRange(range, steps),
        // The next two cases aggregate while they read. With | json, each line may have labels of its own, and would
        // otherwise become a series.
        AggregateQuery { Inner: RangeQuery range } outer when CanGroupLines(outer, range) =>
            EvaluateRange(range with { By = outer.By ?? [], IsWithout = outer.IsWithout }, steps),
        AggregateQuery { Inner: RangeQuery { IsUnwrapped: true } range } outer
            when range.Function != "absent_over_time" && SeriesJoin.Supports(outer.Function) =>
            EvaluateRange(range, steps, outer),
        AggregateQuery aggregate => SeriesAggregation.Apply(aggregate, Evaluate(aggregate.Inner, steps), steps.Count),
        LabelReplaceQuery replace => SeriesAggregation.Replace(replace, Evaluate(replace.Inner, steps)),
        VectorQuery vector => [Constant(vector.Value, steps.Count)],
        NumberQuery number => [Constant(number.Value, steps.Count)],
        BinaryQuery binary => EvaluateBinary(binary, steps),
        _ => throw new InvalidOperationException("expected a metric query, found a log query"),
    };

    /// <summary>Returns the evaluation times of a range query.</summary>
    public static IReadOnlyList<long> Steps(long from, long to, long step) =>
        [.. Enumerable.Range(0, (int)((to - from) / step) + 1).Select(i => from + i * step)];

    /// <summary>Whether the range function can apply the outer grouping itself, as in Loki. That works for a sum of
    /// sums.</summary>
    private static bool CanGroupLines(AggregateQuery outer, RangeQuery range) =>
        outer.Function == "sum" && range.By is null
        && range.Function is "count_over_time" or "rate" or "bytes_over_time" or "bytes_rate" or "sum_over_time";

    /// <summary>Rewrites the stages so that an unwrapped label survives if the query groups by it, as in Loki.
    /// Otherwise <c>unwrap</c> removes its label.</summary>
    private static LogQuery KeepGroupLabels(RangeQuery query)
    {
        if (query.By is null || query.IsWithout) return query.Lines;
        var stages = new List<LogStage>();
        foreach (var stage in query.Lines.Stages)
        {
            if (stage is UnwrapStage unwrap && query.By.Contains(unwrap.Label))
            {
                stages.Add(new LabelFormatStage([new(UnwrappedCopy, ["", unwrap.Label, ""], IsRename: false)]));
                stages.Add(unwrap with { Label = UnwrappedCopy });
            }
            else
            {
                stages.Add(stage);
            }
        }

        return query.Lines with { Stages = stages };
    }

    /// <param name="outer">The aggregation that combines the series of an unwrapped query; null returns each series
    /// separately.</param>
    private List<StoreSeries> EvaluateRange(RangeQuery query, IReadOnlyList<long> steps, AggregateQuery? outer = null)
    {
        // The first instant that any step covers, and the instant after the last.
        var offset = UnixNanoseconds.Of(query.Offset);
        var (from, to) = (steps[0] - UnixNanoseconds.Of(query.Range) - offset + 1, steps[^1] - offset + 1);
        var entries = new EntryQuery(KeepGroupLabels(query), from, to)
        {
            WantedLabels = query.IsWithout ? null : query.By,
        };
        if (query.IsUnwrapped)
        {
            var samples = new RangeSamples(query, outer, steps, Reserve);
            read(entries, samples.Add);
            return samples.Sum();
        }

        var counts = new RangeCounts(query, steps, Reserve);
        read(entries with { CountsAlike = counts.CountsAlike }, counts.Add);
        return counts.Sum();
    }

    /// <summary>Evaluates <c>absent_over_time</c>: 1 at the steps without a line, with the labels for which the
    /// selector has a single equality matcher.</summary>
    private List<StoreSeries> EvaluateAbsence(RangeQuery query, IReadOnlyList<long> steps)
    {
        var present = EvaluateRange(query with { By = [], IsWithout = false }, steps).FirstOrDefault();
        var labels = query.Lines.Selector.Matchers.GroupBy(matcher => matcher.Name, StringComparer.Ordinal)
            .Where(same => same.Count() == 1 && same.First().Kind == MatchKind.Equal)
            .ToDictionary(same => same.Key, same => same.First().Value, StringComparer.Ordinal);
        var absent = StoreSeries.Empty(labels, steps.Count);
        for (var i = 0; i < steps.Count; i++)
            if (present is null || double.IsNaN(present.Values[i])) absent.Values[i] = 1;
        return absent.HasValues ? [absent] : [];
    }

    private void Reserve(int steps)
    {
        if (++_series > SeriesMax)
        {
            throw new StoreLimitException($"the query produces more than {SeriesMax} series: select fewer streams, or "
                + "keep fewer labels");
        }

        if ((_values += steps) > ValuesMax)
        {
            throw new StoreLimitException($"the query has more than {ValuesMax} values ({_series} series or more, "
                + $"{steps} steps): use fewer steps, or select fewer streams");
        }
    }

    private List<StoreSeries> EvaluateBinary(BinaryQuery query, IReadOnlyList<long> steps)
    {
        var operation = new BinaryOperation(query, steps.Count, Reserve);
        return query.Left is NumberQuery left ? operation.Apply(Evaluate(query.Right, steps), left.Value)
            : query.Right is NumberQuery right ? operation.Apply(Evaluate(query.Left, steps), right.Value)
            : operation.Apply(Evaluate(query.Left, steps), Evaluate(query.Right, steps));
    }

    private static StoreSeries Constant(double value, int steps)
    {
        var series = StoreSeries.Empty(NoLabels, steps);
        Array.Fill(series.Values, value);
        return series;
    }
}
