using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Enriching;

/// <summary><c>prometheus.enrich</c> copies labels of discovered targets to samples.</summary>
[Component("prometheus.enrich", Exports = typeof(SampleEnrichExports), Stability = Stability.Experimental)]
public sealed record SampleEnrichOptions : IValidated
{
    /// <summary>Receivers of the samples.</summary>
    [Argument("forward_to", Required = true)]
    public IReadOnlyList<ISamplesReceiver> ForwardTo { get; init; } = [];

    /// <summary>Targets with the labels to copy.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>Maps labels of a target to the labels of the sample that must have the same values. When it is set,
    /// <c>target_match_label</c> and <c>metrics_match_label</c> are ignored.</summary>
    [Argument("target_to_metric_match")]
    public IReadOnlyDictionary<string, string> TargetToMetricMatch { get; init; } = new Dictionary<string, string>();

    /// <summary>Legacy form: one label of a target that is compared with a label of the sample.</summary>
    [Argument("target_match_label")]
    public string TargetMatchLabel { get; init; } = "";

    /// <summary>Label of the sample that is compared with <c>target_match_label</c>. When it is empty, the label with
    /// the same name.</summary>
    [Argument("metrics_match_label")]
    public string MetricsMatchLabel { get; init; } = "";

    /// <summary>Labels to copy. When it is empty, all of them.</summary>
    [Argument("labels_to_copy")]
    public IReadOnlyList<string> LabelsToCopy { get; init; } = [];

    /// <inheritdoc/>
    public void Validate(OptionProblems problems)
    {
        if (TargetToMetricMatch.Count == 0 && TargetMatchLabel.Length == 0)
            problems.AddToBlock("no label to match is specified", "set target_to_metric_match or target_match_label");
    }
}

/// <summary>Exports of <c>prometheus.enrich</c>.</summary>
public sealed record SampleEnrichExports
{
    /// <summary>Receiver for samples.</summary>
    [Export("receiver")]
    public required ISamplesReceiver Receiver { get; init; }
}
