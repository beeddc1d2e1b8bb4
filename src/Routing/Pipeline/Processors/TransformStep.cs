using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Processors;

/// <summary>Runs the statements of <c>otelcol.processor.transform</c>.</summary>
internal sealed class TransformStep(TransformOptions options) : ITelemetryStep
{
    private readonly Group[] _groups = [.. options.All.Select(one => new Group(
        one.Signal, one.Context,
        [.. one.Conditions.Select(text => OttlCondition.Parse(text, one.Context))],
        [.. one.Statements.Select(statement => OttlStatement.Parse(statement.Text, statement.Context))],
        one.ErrorMode == ErrorMode.Silent))];

    public int Apply(OtlpSignal signal, OtlpMessage request, StepFaults faults)
    {
        var walk = new OttlWalk(signal, faults.Time);
        foreach (var group in _groups)
            if (group.Signal == signal) walk.ForEach(request, group.Context, record => Run(group, record, faults));
        return 0;
    }

    private static void Run(Group group, OttlRecord record, StepFaults faults)
    {
        if (group.Conditions.Length > 0 && !IsMeant(group, record, faults)) return;
        foreach (var statement in group.Statements)
        {
            var fault = statement.Run(record);
            if (fault.Length > 0) faults.Add(statement.Text, fault, group.IsSilent);
        }
    }

    private static bool IsMeant(Group group, OttlRecord record, StepFaults faults)
    {
        foreach (var condition in group.Conditions)
        {
            if (condition.Holds(record, out var fault)) return true;
            if (fault.Length > 0) faults.Add(condition.Text, fault, group.IsSilent);
        }

        return false;
    }

    private sealed record Group(
        OtlpSignal Signal, OttlContext Context, OttlCondition[] Conditions, OttlStatement[] Statements, bool IsSilent);
}
