using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.output</c> replaces the line by an extracted value.</summary>
[BlockName("stage.output")]
public sealed record OutputOptions : IStageOptions, IValidated
{
    /// <summary>Name of the extracted value.</summary>
    [Argument("source", Required = true)]
    public string Source { get; init; } = "";

    public void Validate(OptionProblems problems)
    {
        if (Source.Length == 0) problems.Add("source", "is empty", "specify the extracted value that becomes the line");
    }

    public Stage Compile(StageCompiler compiler) => new OutputStage(compiler.Slots.Add(Source));
}

/// <summary>Replaces the line with an extracted value, without copying it. If the value is missing or has no text, the
/// line is unchanged.</summary>
internal sealed class OutputStage(int slot) : Stage
{
    public override void Apply(StageBatch batch)
    {
        foreach (var entry in batch.Live)
        {
            var value = batch.Get(entry, slot);
            if (!value.HasText) continue;
            ref var target = ref batch.Lines[entry];
            target.LineStart = value.Start;
            target.LineLength = value.Length;
        }
    }
}
