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

/// <summary>Component <c>discovery.relabel</c>: relabels the targets whenever its arguments change. It does no
/// background work.</summary>
public sealed class DiscoveryRelabelComponent(IComponentHost host) : Component<DiscoveryRelabelOptions>(host)
{
    private readonly TargetLog _targetLog = new(host.Events.Log, host.Id);
    private readonly Lock _reporting = new();
    private RelabelRules _rules = RelabelRules.Empty;

    // What the rules made of each target, so that they only run for new ones. Null for a dropped target.
    private Dictionary<IReadOnlyDictionary<string, string>, IReadOnlyDictionary<string, string>?> _results = [];
    private int _targets;
    private int _kept;

    /// <summary>Reports the health again, because the sources that use this component are known only once the whole
    /// configuration is loaded.</summary>
    public override Task RunAsync(CancellationToken cancel)
    {
        Report();
        return base.RunAsync(cancel);
    }

    /// <inheritdoc cref="RunAsync"/>
    public override void Reloaded() => Report();

    protected override ValueTask ApplyAsync(DiscoveryRelabelOptions options, CancellationToken cancel)
    {
        var rules = new RelabelRules(options.Rules);
        var known = rules.Equals(_rules) ? _results : [];
        _rules = rules;
        _results = new(options.Targets.Count, TargetEquality.Instance);
        var output = new List<IReadOnlyDictionary<string, string>>(options.Targets.Count);
        var kept = new List<IReadOnlyDictionary<string, string>>(options.Targets.Count);
        foreach (var target in options.Targets)
        {
            if (!known.TryGetValue(target, out var relabelled)) relabelled = rules.Apply(target);
            _results[target] = relabelled;
            if (relabelled is null) continue;
            output.Add(relabelled);
            kept.Add(target);
        }

        _targetLog.NoteRelabeled(kept.Select(TargetLog.GetName), options.Targets.Select(TargetLog.GetName));
        Host.Export(new DiscoveryRelabelExports { Output = output, Rules = rules });
        lock (_reporting)
        {
            _targets = options.Targets.Count;
            _kept = output.Count;
        }

        Report();
        return ValueTask.CompletedTask;
    }

    private void Report()
    {
        lock (_reporting)
        {
            var dropsAll = _kept == 0 && _targets > 0;
            Host.Report(dropsAll ? [CreateAllDropped()] : [], $"{_kept} of {_targets} targets kept");
        }
    }

    /// <summary>Creates the fault for rules that drop all targets. It is only a note if all sources that use this
    /// component are <c>prometheus.scrape</c> components: they usually select pods or containers by an annotation, and
    /// many nodes have no such target. If another kind of source, such as a log source, is left without targets, it is
    /// a warning.</summary>
    private Fault CreateAllDropped()
    {
        var fault = DiscoveryFaults.AllDropped.Create().With("targets", _targets);
        var isRoutine = Host.Events.HeldSources.ListSourcesUsing(Id).TrueForAll(IsScrape);
        return isRoutine ? fault with { Level = FaultLevel.Note } : fault;
    }

    /// <param name="id">The id of a component. Within a module, it begins with that module's path.</param>
    private static bool IsScrape(string id) =>
        id.AsSpan(id.LastIndexOf('/') + 1).StartsWith("prometheus.scrape.", StringComparison.Ordinal);
}
