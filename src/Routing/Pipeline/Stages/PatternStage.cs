using System.Buffers;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.pattern</c> extracts values with a LogQL pattern.</summary>
[BlockName("stage.pattern")]
public sealed record PatternOptions : IStageOptions, IValidated
{
    /// <summary>Text with captures such as <c>&lt;name&gt;</c>. <c>&lt;_&gt;</c> matches text
    /// that is not needed.</summary>
    [Argument("pattern", Required = true)]
    public string Pattern { get; init; } = "";

    /// <summary>Extracted value to read. When it is not set, the line.</summary>
    [Argument("source")]
    public string? Source { get; init; }

    /// <summary>Whether each capture also becomes a label.</summary>
    [Argument("labels_from_groups")]
    public bool LabelsFromGroups { get; init; }

    public void Validate(OptionProblems problems)
    {
        if (!LinePattern.TryCompile(Pattern, out _, out var error))
            problems.Add("pattern", error, "use a pattern such as \"<ip> - <_> [<time>]\"");
        StagePatterns.CheckSource(Source, problems);
    }

    public Stage Compile(StageCompiler compiler)
    {
        if (!LinePattern.TryCompile(Pattern, out var pattern, out var error))
            throw new ComponentException($"stage.pattern: {error}");
        return new PatternStage(
            Source is null ? -1 : compiler.Slots.Add(Source), pattern,
            [
                .. pattern.Names.Select(name => (
                    compiler.Slots.Add(name), LabelsFromGroups ? compiler.Transitions(name) : null)),
            ],
            compiler.Failed("pattern", "no_match"));
    }
}

/// <summary>Extracts the captures of a LogQL pattern without copying them. An entry that does not match is
/// unchanged.</summary>
internal sealed class PatternStage(
    int source, LinePattern pattern, (int Slot, LabelTransitions? Label)[] captures, Metric failed) : Stage
{
    public override void Apply(StageBatch batch)
    {
        var rented = ArrayPool<int>.Shared.Rent(captures.Length * 2);
        var bounds = rented.AsSpan(0, captures.Length * 2);
        var unmatched = 0;
        foreach (var entry in batch.Live)
        {
            if (!batch.TryInput(entry, source, out var input)) continue;
            var filled = pattern.Match(batch.Text(input), bounds);
            if (filled < 0) unmatched++;
            for (var i = 0; i < filled; i++)
            {
                var value = ExtractedValue.Text(input.Start + bounds[i * 2], bounds[i * 2 + 1] - bounds[i * 2]);
                batch.Set(entry, captures[i].Slot, value);
                if (captures[i].Label is not { } label) continue;
                ref var labels = ref batch.Lines[entry].Labels;
                labels = label.Apply(labels, batch.Text(value));
            }
        }

        ArrayPool<int>.Shared.Return(rented);
        if (unmatched > 0) failed.Add(unmatched);
    }
}
