using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Removes the items that match any condition of <c>otelcol.processor.filter</c>.</summary>
internal sealed class FilterStep(FilterOptions options) : ITelemetryStep
{
    /// <summary>The conditions by signal and context. Outer contexts come first, so that the records of a dropped
    /// resource are not evaluated.</summary>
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
