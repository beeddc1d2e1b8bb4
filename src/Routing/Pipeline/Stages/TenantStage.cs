using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.tenant</c> sets the tenant of the entry. Exactly one of <c>label</c>, <c>source</c> and
/// <c>value</c> is required.</summary>
[BlockName("stage.tenant")]
public sealed record TenantStageOptions : IStageOptions, IValidated
{
    /// <summary>The label that carries a tenant through the pipeline; it never leaves the node.</summary>
    public const string TenantLabel = "__tenant_id__";

    /// <summary>Label with the tenant.</summary>
    [Argument("label")]
    public string Label { get; init; } = "";

    /// <summary>Extracted value with the tenant.</summary>
    [Argument("source")]
    public string Source { get; init; } = "";

    /// <summary>The tenant itself.</summary>
    [Argument("value")]
    public string Value { get; init; } = "";

    public void Validate(OptionProblems problems)
    {
        var given = new[] { Label, Source, Value }.Count(argument => argument.Length > 0);
        if (given != 1) problems.AddToBlock("requires exactly one of label, source and value");
    }

    public Stage Compile(StageCompiler compiler)
    {
        if (Source.Length > 0)
            return new TenantStage(compiler.Slots.Add(Source), compiler.Transitions(TenantLabel));
        return new SetTransitionStage(set =>
        {
            var tenant = Value;
            if (Label.Length > 0 && !set.TryGet(Label, out tenant)) return set;
            return compiler.Labels.With(set, TenantLabel, tenant);
        });
    }
}

/// <summary>Sets the tenant from an extracted value. A missing or empty value leaves the tenant unchanged.</summary>
internal sealed class TenantStage(int slot, LabelTransitions label) : Stage
{
    public override void Apply(StageBatch batch)
    {
        foreach (var entry in batch.Live)
        {
            var value = batch.Get(entry, slot);
            if (!value.HasText || value.Length == 0) continue;
            ref var labels = ref batch.Lines[entry].Labels;
            labels = label.Apply(labels, batch.Text(value));
        }
    }
}
