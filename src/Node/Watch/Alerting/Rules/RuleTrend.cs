using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Watch.Alerting.Rules;

/// <summary>Whether additional lines can stop a rule's condition from holding. This decides how missing counts are
/// handled.</summary>
internal enum RuleTrend : byte
{
    /// <summary>More lines cannot end the condition, as with a count above a threshold.</summary>
    Monotone,

    /// <summary>More lines can end the condition, but the rule is a ratio of ranges with equal length and offset, such
    /// as errors divided by requests. Its value is then meaningful even before a whole window has been
    /// counted.</summary>
    Ratio,

    /// <summary>More lines can end the condition, as with absence or a comparison of two windows.</summary>
    Any,
}

/// <summary>Finds the <see cref="RuleTrend"/> of an expression. In doubt, it is <see cref="RuleTrend.Any"/>.</summary>
internal static class RuleTrends
{
    /// <summary>How an expression's values react to additional lines. With <c>Constant</c>, <c>Rising</c> and
    /// <c>Falling</c>, no series disappears.</summary>
    private enum Slope : byte { Constant, Rising, Falling, Ratio, Unknown }

    /// <param name="detectsAbsence">Whether the rule detects absence. A ratio with a fallback value can then fire
    /// without any line.</param>
    public static RuleTrend Find(LogQlQuery query, bool detectsAbsence) => GetSlope(query) switch
    {
        Slope.Unknown => RuleTrend.Any,
        Slope.Ratio when detectsAbsence && ListLeaves(query).Any(leaf => leaf is VectorQuery) => RuleTrend.Any,
        Slope.Ratio => RuleTrend.Ratio,
        _ => RuleTrend.Monotone,
    };

    private static Slope GetSlope(LogQlQuery query) => query switch
    {
        RangeQuery { Function: "absent_over_time" } => Slope.Unknown,
        RangeQuery { Function: "avg_over_time" } => Slope.Ratio,
        RangeQuery { Function: "min_over_time" } => Slope.Falling,
        RangeQuery => Slope.Rising,
        LabelReplaceQuery replace => GetSlope(replace.Inner),
        AggregateQuery aggregate => Aggregate(aggregate.Function, GetSlope(aggregate.Inner)),
        BinaryQuery binary => Combine(binary),
        _ => Slope.Constant,
    };

    private static Slope Aggregate(string function, Slope inner) => (function, inner) switch
    {
        (_, Slope.Constant or Slope.Ratio or Slope.Unknown) or ("sort" or "sort_desc", _) => inner,
        ("count", _) or ("sum" or "max", Slope.Rising) => Slope.Rising,
        ("min", Slope.Falling) => Slope.Falling,
        _ => Slope.Unknown,
    };

    private static Slope Combine(BinaryQuery binary)
    {
        var (left, right) = (GetSlope(binary.Left), GetSlope(binary.Right));
        if (left == Slope.Unknown || right == Slope.Unknown || binary.Operator == "unless") return Slope.Unknown;
        if (left == Slope.Constant && right == Slope.Constant) return Slope.Constant;
        if (left == Slope.Ratio || right == Slope.Ratio)
        {
            var isScaled = left == Slope.Constant || right == Slope.Constant;
            var isOfRatios = left == right && HasOneWindow(binary);
            return binary.Operator is "and" or "or" || isScaled || isOfRatios ? Slope.Ratio : Slope.Unknown;
        }

        if (right == Slope.Constant) return WithConstant(binary.Operator, left, ReadConstant(binary.Right));
        if (left == Slope.Constant && Mirror(binary.Operator) is { } mirrored)
            return WithConstant(mirrored, right, ReadConstant(binary.Left));
        return (binary.Operator, left, right) switch
        {
            ("and", _, _) => left,
            ("+" or "*" or "or", Slope.Rising, Slope.Rising) => Slope.Rising,
            ("/", Slope.Rising, Slope.Rising) when HasOneWindow(binary) => Slope.Ratio,
            _ => Slope.Unknown,
        };
    }

    private static Slope WithConstant(string sign, Slope slope, double constant) => (sign, slope) switch
    {
        (">" or ">=", Slope.Rising) or ("<" or "<=", Slope.Falling) or ("+" or "-" or "and", _) => slope,
        ("*" or "/", _) when constant > 0 => slope,
        ("!=" or "or", Slope.Rising) when constant == 0 => slope,
        _ => Slope.Unknown,
    };

    /// <returns>The operator that gives the same result with its operands swapped; null if there is none.</returns>
    private static string? Mirror(string sign) => sign switch
    {
        "+" or "*" or "!=" => sign,
        "<" => ">",
        "<=" => ">=",
        ">" => "<",
        ">=" => "<=",
        _ => null,
    };

    private static double ReadConstant(LogQlQuery query) =>
        (query as NumberQuery)?.Value ?? (query as VectorQuery)?.Value ?? double.NaN;

    private static bool HasOneWindow(LogQlQuery query) =>
        ListLeaves(query).OfType<RangeQuery>().DistinctBy(range => (range.Range, range.Offset)).Count() == 1;

    private static IEnumerable<LogQlQuery> ListLeaves(LogQlQuery query) => query switch
    {
        LabelReplaceQuery replace => ListLeaves(replace.Inner),
        AggregateQuery aggregate => ListLeaves(aggregate.Inner),
        BinaryQuery binary => ListLeaves(binary.Left).Concat(ListLeaves(binary.Right)),
        _ => [query],
    };
}
