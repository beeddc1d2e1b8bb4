using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.sampling</c> keeps a random sample of the lines.</summary>
[BlockName("stage.sampling")]
public sealed record SamplingOptions : IStageOptions, IValidated
{
    /// <summary>Fraction of the lines that is kept, from 0 to 1.</summary>
    [Argument("rate", Required = true)]
    public double Rate { get; init; }

    /// <summary>Reason in the metric that counts dropped lines.</summary>
    [Argument("drop_counter_reason")]
    public string Reason { get; init; } = "sampling_stage";

    public void Validate(OptionProblems problems)
    {
        if (Rate is not (>= 0 and <= 1)) problems.Add("rate", "must be between 0 and 1");
    }

    public Stage Compile(StageCompiler compiler) => new SamplingStage(
        Rate, compiler.Random, compiler.Random, compiler.Dropped(Reason.Length == 0 ? "sampling_stage" : Reason));
}

/// <param name="random">The generator of this instance.</param>
/// <param name="seeds">The shared generator from which each source's instance gets its seed.</param>
internal sealed class SamplingStage(double rate, Random random, Random seeds, DropCounter dropped) : Stage
{
    public override Stage Instantiate()
    {
        // Lock the shared generator, because sources open inlets from their own threads.
        lock (seeds) return new SamplingStage(rate, new Random(seeds.Next()), seeds, dropped);
    }

    public override void Apply(StageBatch batch)
    {
        var live = batch.Live;
        var kept = 0;
        foreach (var entry in live)
            if (random.NextDouble() < rate) live[kept++] = entry;
        batch.Truncate(kept, dropped);
    }
}
