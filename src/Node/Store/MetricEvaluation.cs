using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Store;

/// <summary>Answers metric queries by counting: each step looks at the entries of its range.</summary>
internal sealed class MetricEvaluation(Action<EntryQuery, Action<FoundEntry>> read)
{
    /// <summary>Steps of one answer, as Loki has it.</summary>
    public const int StepsMax = 11_000;

    /// <summary>Series that one query may count.</summary>
    public const int SeriesMax = 10_000;

    /// <summary>Their steps: two million are 48 MB.</summary>
    public const int ValuesMax = 2_000_000;

    private static readonly Dictionary<string, string> NoLabels = [];

    private int _series;
    private int _values;

    /// <param name="steps">Instants, ns since the epoch, rising.</param>
    /// <exception cref="StoreLimitException">The answer has too many series.</exception>
    public IReadOnlyList<StoreSeries> Evaluate(LogQlQuery query, IReadOnlyList<long> steps) => query switch
    {
        RangeQuery { Function: "absent_over_time" } range => EvaluateAbsence(range, steps),
        RangeQuery range => EvaluateRange(range, steps),
        // Counts are added up as they come: with | json each line may have labels of its own.
        AggregateQuery { Function: "sum", Inner: RangeQuery { IsUnwrapped: false } range } sum
            when range.Function != "absent_over_time" =>
            EvaluateRange(range with { By = sum.By ?? [], IsWithout = sum.IsWithout }, steps),
        AggregateQuery aggregate => SeriesAggregation.Apply(aggregate, Evaluate(aggregate.Inner, steps), steps.Count),
        LabelReplaceQuery replace => SeriesAggregation.Replace(replace, Evaluate(replace.Inner, steps)),
        VectorQuery vector => [Constant(vector.Value, steps.Count)],
        BinaryQuery binary => EvaluateBinary(binary, steps),
        _ => throw new InvalidOperationException("expected a metric query, found a log query"),
    };

    /// <summary>The instants of a range query.</summary>
    public static IReadOnlyList<long> Steps(long from, long to, long step) =>
        [.. Enumerable.Range(0, (int)((to - from) / step) + 1).Select(i => from + i * step)];

    private List<StoreSeries> EvaluateRange(RangeQuery query, IReadOnlyList<long> steps)
    {
        // The first instant that any step sees, and the one behind the last.
        var offset = UnixNanoseconds.Of(query.Offset);
        var (from, to) = (steps[0] - UnixNanoseconds.Of(query.Range) - offset + 1, steps[^1] - offset + 1);
        if (query.IsUnwrapped)
        {
            var samples = new RangeSamples(query, steps, Reserve);
            read(new EntryQuery(query.Lines, from, to), samples.Add);
            return samples.Sum();
        }

        var counts = new RangeCounts(query, steps, Reserve);
        read(new EntryQuery(query.Lines, from, to) { CountsAlike = counts.CountsAlike }, counts.Add);
        return counts.Sum();
    }

    /// <summary>1 at the steps without a line, with the labels that the selector names once and exactly.</summary>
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
        if (query.Left is NumberQuery left)
            return Combine(query, Evaluate(query.Right, steps), right => (Constant(left.Value, steps.Count), right));
        if (query.Right is NumberQuery number)
            return Combine(query, Evaluate(query.Left, steps), series => (series, Constant(number.Value, steps.Count)));
        var (ours, theirs) = (Evaluate(query.Left, steps), Evaluate(query.Right, steps));
        var none = StoreSeries.Empty(NoLabels, steps.Count);
        var others = theirs.ToDictionary(series => StoreSeries.KeyOf(series.Labels), StringComparer.Ordinal);
        var combined = Combine(query, ours, series =>
            (series, others.GetValueOrDefault(StoreSeries.KeyOf(series.Labels), none)));
        if (query.Operator != "or") return combined;
        var known = ours.Select(series => StoreSeries.KeyOf(series.Labels)).ToHashSet(StringComparer.Ordinal);
        return [.. combined, .. theirs.Where(series => !known.Contains(StoreSeries.KeyOf(series.Labels)))];
    }

    private static List<StoreSeries> Combine(
        BinaryQuery query, IReadOnlyList<StoreSeries> series,
        Func<StoreSeries, (StoreSeries Left, StoreSeries Right)> pair)
    {
        var results = new List<StoreSeries>(series.Count);
        foreach (var one in series)
        {
            var (left, right) = pair(one);
            var result = StoreSeries.Empty(one.Labels, one.Values.Length);
            for (var i = 0; i < result.Values.Length; i++)
                result.Values[i] = Apply(query, left.Values[i], right.Values[i], one.Values[i]);
            if (result.HasValues) results.Add(result);
        }

        return results;
    }

    /// <param name="own">The value that a comparison keeps: that of the series, whichever side a number is on.</param>
    /// <returns>NaN: there is no value.</returns>
    private static double Apply(BinaryQuery query, double left, double right, double own) => query.Operator switch
    {
        "+" => left + right,
        "-" => left - right,
        "*" => left * right,
        "/" => left / right,
        "%" => left % right,
        "^" => Math.Pow(left, right),
        "and" => double.IsNaN(right) ? double.NaN : left,
        "unless" => double.IsNaN(right) ? left : double.NaN,
        "or" => double.IsNaN(left) ? right : left,
        _ when double.IsNaN(left) || double.IsNaN(right) => double.NaN,
        _ when query.IsBool => Holds(query.Operator, left, right) ? 1 : 0,
        _ => Holds(query.Operator, left, right) ? own : double.NaN,
    };

    private static bool Holds(string comparison, double left, double right) => comparison switch
    {
        "==" => left.Equals(right),
        "!=" => !left.Equals(right),
        ">" => left > right,
        ">=" => left >= right,
        "<" => left < right,
        _ => left <= right,
    };

    private static StoreSeries Constant(double value, int steps)
    {
        var series = StoreSeries.Empty(NoLabels, steps);
        Array.Fill(series.Values, value);
        return series;
    }
}
