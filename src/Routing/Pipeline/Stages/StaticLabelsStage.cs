using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.static_labels</c> sets labels to fixed values.</summary>
[BlockName("stage.static_labels")]
public sealed record StaticLabelsOptions : IStageOptions, IValidated
{
    /// <summary>Names and values of the labels. Empty values are ignored.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyDictionary<string, string?> Values { get; init; } = new Dictionary<string, string?>();

    public void Validate(OptionProblems problems) => LabelNames.Check("values", Values.Keys, problems);

    public Stage Compile(StageCompiler compiler)
    {
        Label[] labels =
        [
            .. Values.Where(pair => !string.IsNullOrEmpty(pair.Value)).Select(pair => new Label(pair.Key, pair.Value!)),
        ];
        return new SetTransitionStage(
            set => labels.Aggregate(set, (made, label) => compiler.Labels.With(made, label.Name, label.Value)));
    }
}

/// <summary>Replaces each entry's labels with the result of a function of those labels. Results are cached.</summary>
internal sealed class SetTransitionStage(Func<LabelSet, LabelSet> change) : Stage
{
    private readonly LabelSetAnswers<LabelSet> _changed = new(change);

    public override void Apply(StageBatch batch)
    {
        LabelSet? from = null;
        var to = from;
        foreach (var entry in batch.Live)
        {
            ref var labels = ref batch.Lines[entry].Labels;
            if (!ReferenceEquals(labels, from))
            {
                from = labels;
                to = _changed.Of(from);
            }

            labels = to!;
        }
    }
}
