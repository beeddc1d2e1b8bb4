using Weir.Routing.Configuration.Binding;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.decolorize</c> removes terminal colours from the line.</summary>
[BlockName("stage.decolorize")]
public sealed record DecolorizeOptions : IStageOptions
{
    public Stage Compile(StageCompiler compiler) => new DecolorizeStage();
}

internal sealed class DecolorizeStage : Stage
{
    public override void Apply(StageBatch batch)
    {
        foreach (var entry in batch.Live)
        {
            ref var target = ref batch.Lines[entry];
            var line = batch.Lines.Line(target);
            if (!TerminalEscapes.MayBeIn(line)) continue;
            var to = batch.Lines.Reserve(line.Length).Span;
            var written = TerminalEscapes.Strip(batch.Lines.Line(target), to);
            if (written == target.LineLength) continue;
            target.LineStart = batch.Lines.Advance(written);
            target.LineLength = written;
        }
    }
}
