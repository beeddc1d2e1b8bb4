namespace Weir.Node.Deliver.Store;

/// <summary>Aggregates the series of one group value by value, so that they need not all be in memory at
/// once.</summary>
/// <param name="function">sum, avg, min, max, count, stddev or stdvar.</param>
internal sealed class SeriesJoin(string function, int steps)
{
    private readonly Totals[] _totals = new Totals[steps];

    public static bool Supports(string function) =>
        function is "sum" or "avg" or "min" or "max" or "count" or "stddev" or "stdvar";

    /// <param name="value">The value. NaN means no value, and is ignored.</param>
    public void Add(int step, double value)
    {
        if (double.IsNaN(value)) return;
        ref var totals = ref _totals[step];
        totals.Count++;
        totals.Sum += value;
        totals.Min = totals.Count == 1 ? value : Math.Min(totals.Min, value);
        totals.Max = totals.Count == 1 ? value : Math.Max(totals.Max, value);
        // Welford's method, as in Loki.
        var distance = value - totals.Mean;
        totals.Mean += distance / totals.Count;
        totals.Squares += distance * (value - totals.Mean);
    }

    public StoreSeries Complete(IReadOnlyDictionary<string, string> labels) =>
        new(labels, Array.ConvertAll(_totals, Evaluate));

    private double Evaluate(Totals totals) => function switch
    {
        _ when totals.Count == 0 => double.NaN,
        "count" => totals.Count,
        "min" => totals.Min,
        "max" => totals.Max,
        "avg" => totals.Sum / totals.Count,
        "stdvar" => totals.Squares / totals.Count,
        "stddev" => Math.Sqrt(totals.Squares / totals.Count),
        _ => totals.Sum,
    };

    private record struct Totals(int Count, double Sum, double Min, double Max, double Mean, double Squares);
}
