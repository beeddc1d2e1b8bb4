namespace Weir.Routing.Expressions.LogQl.Hints;

/// <summary><c>| json label="path"</c>. Reads the line only as far as the paths lead.</summary>
internal sealed class JsonPathStep(JsonLineStage stage, LabelSlots slots)
{
    // The JSON paths to look up. A path whose label is unused is kept if the query reads __error__, because a failed
    // lookup sets that label.
    private readonly Field[] _fields =
    [
        .. stage.Paths.Select(one => new Field(slots.Find(one.Label), one.Path))
            .Where(one => one.Slot >= 0 || slots.Find(LogPipeline.ErrorLabel) >= 0),
    ];

    public StepOutcome Run(ReadOnlySpan<byte> line)
    {
        foreach (var (slot, path) in _fields)
        {
            var lookup = path.Find(line, out var value);
            if (lookup == JsonLookup.Unreadable) slots.SetError(LogPipeline.JsonError);
            else if (slot >= 0 && (lookup == JsonLookup.Found || !slots.IsSet(slot)))
                slots.SetJson(slots.GetTarget(slot), value);
        }

        return StepOutcome.Passed;
    }

    private sealed record Field(int Slot, LogQlJsonPath Path);
}
