using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Removes what any condition of <c>otelcol.processor.filter</c> holds for.</summary>
internal sealed class FilterStep(FilterOptions options) : ITelemetryStep
{
    /// <summary>Outer contexts first: what is in a resource that goes need not be asked.</summary>
    private readonly (OtlpSignal Signal, OttlContext Context, Condition[] Conditions)[] _groups =
    [
        .. options.All.OrderBy(one => one.Context).GroupBy(one => (one.Signal, one.Context), one => new Condition(
                OttlCondition.Parse(one.Text, one.Context), one.IsSilent || options.ErrorMode == ErrorMode.Silent))
            .Select(group => (group.Key.Signal, group.Key.Context, group.ToArray())),
    ];

    public int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults)
    {
        var removed = 0;
        var walk = new OttlWalk(signal, faults.Time);
        foreach (var (own, context, conditions) in _groups)
        {
            if (own != signal) continue;
            removed += walk.RemoveAll(request, context, record => Holds(conditions, record, faults));
        }

        return removed;
    }

    private static bool Holds(Condition[] conditions, OttlRecord record, StepFaults faults)
    {
        foreach (var (condition, isSilent) in conditions)
        {
            if (condition.Holds(record, out var fault)) return true;
            if (fault.Length > 0) faults.Add(condition.Text, fault, isSilent);
        }

        return false;
    }

    private sealed record Condition(OttlCondition Parsed, bool IsSilent);
}
