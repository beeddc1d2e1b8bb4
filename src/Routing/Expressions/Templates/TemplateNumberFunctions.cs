namespace Weir.Routing.Expressions.Templates;

/// <summary>Sprig's numeric functions. A text that is not a number counts as 0. So does a missing value, except in
/// <c>atoi</c>, which then fails.</summary>
internal static class TemplateNumberFunctions
{
    public static TemplateFunction[] All =>
    [
        new("atoi", 1, 1, call => call.Whole(0)),
        new("int", 1, 1, call => call.AnyWhole(0)),
        new("int64", 1, 1, call => call.AnyWhole(0)),
        new("float64", 1, 1, call => call.AnyReal(0)),
        new("add", 0, TemplateFunctions.Any, call => Fold(call, 0, (sum, next) => sum + next)),
        new("add1", 1, 1, call => call.AnyWhole(0) + 1),
        new("sub", 2, 2, call => call.AnyWhole(0) - call.AnyWhole(1)),
        new("mul", 1, TemplateFunctions.Any, call => Fold(call, 1, (product, next) => product * next)),
        new("div", 2, 2, call => Divide(call, (one, other) => one / other)),
        new("mod", 2, 2, call => Divide(call, (one, other) => one % other)),
        new("max", 1, TemplateFunctions.Any, call => Fold(call, long.MinValue, Math.Max)),
        new("biggest", 1, TemplateFunctions.Any, call => Fold(call, long.MinValue, Math.Max)),
        new("maxf", 1, TemplateFunctions.Any, call => Enumerable.Range(0, call.Count).Max(call.AnyReal)),
        new("minf", 1, TemplateFunctions.Any, call => Enumerable.Range(0, call.Count).Min(call.AnyReal)),
        new("add1f", 1, 1, call => call.AnyReal(0) + 1),
        new("min", 1, TemplateFunctions.Any, call => Fold(call, long.MaxValue, Math.Min)),
        new("addf", 0, TemplateFunctions.Any, call => Enumerable.Range(0, call.Count).Sum(call.AnyReal)),
        new("subf", 1, TemplateFunctions.Any, call => Fold(call, (rest, next) => rest - next)),
        new("mulf", 1, TemplateFunctions.Any, call => Fold(call, (product, next) => product * next)),
        new("divf", 1, TemplateFunctions.Any, call => Fold(call, (rest, next) => rest / next)),
        new("floor", 1, 1, call => Math.Floor(call.AnyReal(0))),
        new("ceil", 1, 1, call => Math.Ceiling(call.AnyReal(0))),
        new("round", 2, 3, Round),
    ];

    private static double Fold(TemplateCall call, Func<double, double, double> step) =>
        Enumerable.Range(1, call.Count - 1).Aggregate(call.AnyReal(0), (value, i) => step(value, call.AnyReal(i)));

    // Rounds up if the fraction is at least the third argument, which defaults to 0.5.
    private static object Round(TemplateCall call)
    {
        var unit = Math.Pow(10, Math.Clamp(call.AnyWhole(1), -300, 300));
        var scaled = call.AnyReal(0) * unit;
        var isUp = scaled - Math.Truncate(scaled) >= (call.Count > 2 ? call.AnyReal(2) : 0.5);
        return (isUp ? Math.Ceiling(scaled) : Math.Floor(scaled)) / unit;
    }

    private static long Fold(TemplateCall call, long start, Func<long, long, long> step)
    {
        for (var i = 0; i < call.Count; i++) start = step(start, call.AnyWhole(i));
        return start;
    }

    private static long Divide(TemplateCall call, Func<long, long, long> divide)
    {
        if (call.AnyWhole(1) == 0) throw new TemplateException($"error calling {call.Name}: divide by zero");
        // long.MinValue / -1 overflows and would throw, so it gives 0 here.
        return call.AnyWhole(1) == -1 ? divide(call.AnyWhole(0) == long.MinValue ? 0 : call.AnyWhole(0), -1)
            : divide(call.AnyWhole(0), call.AnyWhole(1));
    }
}
