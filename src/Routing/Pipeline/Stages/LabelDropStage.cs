using Weir.Routing.Configuration.Binding;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.label_drop</c> removes labels.</summary>
[BlockName("stage.label_drop")]
public sealed record LabelDropOptions : IStageOptions, IValidated
{
    /// <summary>Labels to remove.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];

    public void Validate(OptionProblems problems)
    {
        if (Values.Count == 0) problems.Add("values", "is empty", "list the labels to remove");
    }

    public Stage Compile(StageCompiler compiler)
    {
        Func<string, bool> isKept = name => !Values.Contains(name);
        return new SetTransitionStage(set => compiler.Labels.Keep(set, isKept));
    }
}

/// <summary><c>stage.label_keep</c> removes all labels except some.</summary>
[BlockName("stage.label_keep")]
public sealed record LabelKeepOptions : IStageOptions, IValidated
{
    /// <summary>Labels to keep.</summary>
    [Argument("values", Required = true)]
    public IReadOnlyList<string> Values { get; init; } = [];

    public void Validate(OptionProblems problems)
    {
        if (Values.Count == 0) problems.Add("values", "is empty", "list the labels to keep");
    }

    public Stage Compile(StageCompiler compiler)
    {
        Func<string, bool> isKept = Values.Contains;
        return new SetTransitionStage(set => compiler.Labels.Keep(set, isKept));
    }
}
