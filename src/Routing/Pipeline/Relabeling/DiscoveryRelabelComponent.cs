using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Routing.Pipeline.Relabeling;

/// <summary><c>discovery.relabel</c> changes the labels of targets, and drops targets.</summary>
[Component("discovery.relabel", Exports = typeof(DiscoveryRelabelExports))]
public sealed record DiscoveryRelabelOptions
{
    /// <summary>Targets to change.</summary>
    [Argument("targets", Required = true)]
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; init; } = [];

    /// <summary>A rule. Rules are applied in order.</summary>
    [Block("rule")]
    public IReadOnlyList<RuleOptions> Rules { get; init; } = [];
}

/// <summary>Exports of <c>discovery.relabel</c>.</summary>
public sealed record DiscoveryRelabelExports
{
    /// <summary>The targets with their new labels, without those that were dropped.</summary>
    [Export("output")]
    public required IReadOnlyList<IReadOnlyDictionary<string, string>> Output { get; init; }

    /// <summary>The rules, for other components.</summary>
    [Export("rules")]
    public required RelabelRules Rules { get; init; }
}

/// <summary>Component <c>discovery.relabel</c>: works when its arguments change, and has nothing to run.</summary>
public sealed class DiscoveryRelabelComponent(IComponentHost host) : Component<DiscoveryRelabelOptions>(host)
{
    private readonly TargetLog _targetLog = new(host.Events.Log, host.Id);

    protected override ValueTask ApplyAsync(DiscoveryRelabelOptions options, CancellationToken cancel)
    {
        var rules = new RelabelRules(options.Rules);
        var output = new List<IReadOnlyDictionary<string, string>>(options.Targets.Count);
        var kept = new List<IReadOnlyDictionary<string, string>>(options.Targets.Count);
        foreach (var target in options.Targets)
        {
            var relabelled = rules.Apply(target);
            if (relabelled is null) continue;
            output.Add(relabelled);
            kept.Add(target);
        }

        _targetLog.NoteRelabeled(kept.Select(TargetLog.GetName), options.Targets.Select(TargetLog.GetName));
        Host.Export(new DiscoveryRelabelExports { Output = output, Rules = rules });
        var dropsAll = output.Count == 0 && options.Targets.Count > 0;
        Host.Report(
            dropsAll ? [DiscoveryFaults.AllDropped.Create().With("targets", options.Targets.Count)] : [],
            $"{output.Count} of {options.Targets.Count} targets kept");
        return ValueTask.CompletedTask;
    }
}
