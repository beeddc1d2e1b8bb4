using System.Threading.Channels;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Creates a component, given the name of its block.</summary>
public delegate IComponent MakeComponent(string name, IComponentHost host);

/// <summary>Runs the components of a configuration: starts, changes, replaces and stops them.</summary>
/// <remarks>Loading is all or nothing: all components are evaluated, and new ones accept their arguments, before any
/// running component is changed.</remarks>
public sealed class Graph(MakeComponent make, LabelSets labels, NodeEvents events, TimeProvider time)
    : IAsyncDisposable
{
    private readonly SemaphoreSlim _gate = new(1, 1);

    // The ids of components whose exports have changed. Unbounded, because the reader drains it in each pass.
    private readonly Channel<(string Id, long At)> _exported =
        Channel.CreateUnbounded<(string, long)>(new UnboundedChannelOptions { SingleReader = true });

    private readonly EvaluationMetrics _metrics = new(events.Metrics, time);
    private readonly PortTable _ports = new();

    private volatile IReadOnlyList<GraphNode> _nodes = [];
    private volatile IReadOnlyList<ComponentState> _delayed = [];
    private Dictionary<string, GraphNode> _byId = [];
    private volatile Dictionary<object, GraphNode> _byComponent = [];
    private PlanGraph _plan = static _ => GraphPlan.Of([]);
    private HashSet<string> _shapedBy = [];

    /// <summary>The parent of all components. The graph's own loop runs as this actor.</summary>
    public Supervisor Supervisor { get; } = new("graph", "graph", events, time);

    /// <summary>The components in evaluation order, so each comes after the components that it refers to. Components
    /// that wait for the first exports of another come last.</summary>
    public IReadOnlyList<ComponentState> Components => [.. _nodes.Select(node => node.State), .. _delayed];

    /// <summary>Set after each change of the configuration.</summary>
    internal Signal Loaded { get; } = new();

    internal StartGate StartGate { get; } = new(events.Sampler);

    /// <summary>Loads a configuration, replacing the current one.</summary>
    /// <param name="plans">In evaluation order.</param>
    /// <returns>The error messages. If there are any, the graph is unchanged.</returns>
    public Task<IReadOnlyList<string>> LoadAsync(IReadOnlyList<ComponentPlan> plans, CancellationToken cancel) =>
        LoadAsync(_ => GraphPlan.Of(plans), cancel);

    /// <summary>Loads a configuration whose set of components may depend on the exports of other components.</summary>
    /// <returns>The error messages. If there are any, the graph is unchanged.</returns>
    public async Task<IReadOnlyList<string>> LoadAsync(PlanGraph plan, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        try
        {
            var errors = await ReplaceAsync(plan, cancel);
            if (errors.Count == 0) _plan = plan;
            return LoadError.Render(errors);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Creates the components of a configuration and removes them again. None of them runs.</summary>
    /// <returns>The errors with which <see cref="LoadAsync(PlanGraph, CancellationToken)"/> would reject it.</returns>
    public async Task<IReadOnlyList<string>> TryOutAsync(PlanGraph plan, CancellationToken cancel) =>
        LoadError.Render(await FindErrorsAsync(plan, cancel));

    /// <inheritdoc cref="TryOutAsync"/>
    internal async Task<IReadOnlyList<LoadError>> FindErrorsAsync(PlanGraph plan, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        try
        {
            return await ReplaceAsync(plan, cancel, isTrial: true);
        }
        finally
        {
            _gate.Release();
        }
    }

    /// <summary>Evaluates components again when exports that they use have changed. Runs until it is
    /// cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (await _exported.Reader.WaitToReadAsync(cancel))
        {
            var changed = new HashSet<string>(StringComparer.Ordinal);
            var since = long.MaxValue;
            while (_exported.Reader.TryRead(out var exported))
            {
                changed.Add(exported.Id);
                since = Math.Min(since, exported.At);
            }

            await _gate.WaitAsync(cancel);
            try
            {
                if (changed.Overlaps(_shapedBy) && await TryReshapeAsync(changed, cancel)) continue;
                foreach (var node in _nodes)
                {
                    if (!node.Plan.References.Any(changed.Contains)) continue;
                    _metrics.Waited(since);
                    await ReevaluateAsync(node, cancel);
                }
            }
            finally
            {
                _gate.Release();
            }
        }
    }

    /// <summary>Stops all components, sources first, so that the others can still handle their lines.</summary>
    public async ValueTask DisposeAsync()
    {
        await _gate.WaitAsync();
        _ports.Configure([]);
        foreach (var node in _nodes.Reverse()) await node.DisposeAsync();
        _nodes = [];
        _gate.Dispose();
    }

    /// <inheritdoc cref="PortTable.WaitForListenersAsync"/>
    internal Task WaitForListenersAsync(CancellationToken cancel) => _ports.WaitForListenersAsync(cancel);

    internal IReadOnlyList<ConfiguredComponent> ListConfigured() =>
    [
        .. _nodes.Select(node => node.Configured),
        .. _delayed.Select(late => new ConfiguredComponent(late.Id, null, null)),
    ];

    /// <summary>Opens the <see cref="StartGate"/> for the whole node. Sources that have skimmed lines are replaced, so
    /// that they read those lines again.</summary>
    internal Task ReleaseSourcesAsync(CancellationToken cancel) => RunBetweenLoadsAsync(async () =>
    {
        StartGate.Open(StartGate.WholeNode);
        if (!_nodes.Any(node => node.HasSkimmed)) return;
        var errors = LoadError.Render(await ReplaceAsync(_plan, cancel));
        if (errors.Count == 0) return;
        events.Log.Write(LogSeverity.Error, "config",
            "the configuration no longer loads, and some sources wait: fix the error and run `weir reload`",
            new LogField("error", errors[0]));
    }, cancel);

    /// <summary>Runs an action during which no component starts or stops.</summary>
    internal async Task RunBetweenLoadsAsync(Func<Task> run, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        try
        {
            await run();
        }
        finally
        {
            _gate.Release();
        }
    }

    private async Task<IReadOnlySet<string>?> ListIdsAsync(CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        var ids = _byId.Keys.Concat(_delayed.Select(state => state.Id)).ToHashSet(StringComparer.Ordinal);
        _gate.Release();
        return ids;
    }

    /// <summary>Applies new exports that determine which components exist. If the resulting configuration has errors,
    /// the previous exports are restored.</summary>
    private async Task<IReadOnlyList<string>> ReshapeAsync(GraphNode node, object exports, CancellationToken cancel)
    {
        await _gate.WaitAsync(cancel);
        var former = node.Replace(exports);
        var isTaken = false;
        try
        {
            var errors = await ReplaceAsync(_plan, cancel);
            isTaken = errors.Count == 0;
            return LoadError.Render(errors);
        }
        finally
        {
            if (!isTaken) node.Replace(former);
            _gate.Release();
        }
    }

    /// <summary>Plans the configuration again, because changed exports may have added or removed components.</summary>
    /// <returns>False if the new plan has errors. The components whose exports changed then report them, and the graph
    /// stays unchanged.</returns>
    private async Task<bool> TryReshapeAsync(HashSet<string> changed, CancellationToken cancel)
    {
        var errors = LoadError.Render(await ReplaceAsync(_plan, cancel));
        if (errors.Count == 0) return true;
        foreach (var node in _nodes.Where(node => changed.Contains(node.Id) && _shapedBy.Contains(node.Id)))
        {
            node.Refused(
                $"its new exports cannot be applied, so the previous ones stay in use: {string.Join("; ", errors)}");
            events.Log.Write(LogSeverity.Error, node.Id, "cannot be applied: the previous version stays in use",
                new LogField("error", errors[0]), new LogField("errors", errors.Count));
        }

        return false;
    }

    private async Task<IReadOnlyList<LoadError>> ReplaceAsync(
        PlanGraph planGraph, CancellationToken cancel, bool isTrial = false)
    {
        var change = new GraphChange();
        var isComplete = false;
        using var typeChanges = events.Metrics.AllowTypeChanges();
        try
        {
            // Plan in several passes, because a component from one pass may export the module files that the next pass
            // needs.
            GraphPlan plan;
            do
            {
                plan = planGraph(id => change.Next.GetValueOrDefault(id)?.Exports);
                change.Errors.AddRange(LoadError.Combine(plan.Errors, plan.Findings));
                foreach (var component in plan.Components)
                {
                    if (change.Next.ContainsKey(component.Id)) continue;
                    var started = time.GetTimestamp();
                    await PrepareAsync(component, change, cancel);
                    _metrics.Evaluated(component.Id, started);
                }
            }
            while (change.Errors.Count == 0 && change.TakeRound() > 0);
            if (change.Errors.Count == 0) change.Errors.AddRange(LoadError.Combine(plan.Awaited, []));
            if (change.Errors.Count == 0) change.Errors.AddRange(MetricTypes.FindConflicts(change.Made, change.Kept));
            if (change.Errors.Count > 0 || isTrial) return change.Errors;
            isComplete = true;
            await SwitchAsync(change, plan);
            Loaded.Set();
            return [];
        }
        finally
        {
            // Dispose the components of a load that was rejected, cancelled or failed. They have never run.
            if (!isComplete)
                foreach (var node in change.Made) await node.DisposeAsync();
        }
    }

    private async Task PrepareAsync(ComponentPlan plan, GraphChange change, CancellationToken cancel)
    {
        if (TryDelay(plan, change)) return;
        // A component that refers to one that could not be created is skipped, without an error of its own.
        var isOrphan = plan.References.Any(id => change.Next.TryGetValue(id, out var other) && other is null);
        change.Unlisted[plan.Id] = GraphNode.FindUnlisted(plan, change.Next.GetValueOrDefault);
        var result = isOrphan ? null : plan.Evaluate(id => change.Next.GetValueOrDefault(id)?.Exports);
        if (result is not null) change.Errors.AddRange(LoadError.Combine(result.Errors, result.Findings));
        if (result?.Options is not { } options)
        {
            change.Next.Add(plan.Id, null);
            return;
        }

        if (_byId.TryGetValue(plan.Id, out var known) && !known.MustBeReplaced(options))
        {
            if (known.FindObjection(options) is { } objection) change.Errors.Add(new(objection, plan.Id));
            change.Next.Add(plan.Id, known);
            change.Kept.Add((known, options));
            return;
        }

        var made = new GraphNode(plan, labels, Supervisor, time, events,
            id => _exported.Writer.TryWrite((id, time.GetTimestamp())), ReshapeAsync)
        {
            ListGraph = ListIdsAsync, ListConfigured = ListConfigured, UnlistedDiscoveries = change.Unlisted[plan.Id],
            Ports = _ports, StartGate = StartGate, FindByComponent = one => _byComponent.GetValueOrDefault(one),
        };
        change.Made.Add(made);
        var isMade = await TryMakeAsync(made, options, change.Errors, cancel);
        change.Next.Add(plan.Id, isMade ? made : null);
    }

    /// <summary>Leaves a component out for now if it needs exports that are still to come.</summary>
    private bool TryDelay(ComponentPlan plan, GraphChange change)
    {
        if (plan.References.Select(change.FindLate).FirstOrDefault(one => one is not null) is not { } late)
            return false;
        change.Next.Add(plan.Id, null);
        change.Delayed.Add(plan.Id, late);
        // Report an error instead of delaying if the component already runs, or if it is a block without a label, such
        // as http, which may hold the node's own password.
        if (_byId.ContainsKey(plan.Id) || plan.Id == plan.Name)
            change.Errors.Add(new($"depends on {late.Id}: {late.State.Health.Message}", plan.Id));
        return true;
    }

    /// <summary>Switches to the new configuration. This step cannot be cancelled.</summary>
    private async Task SwitchAsync(GraphChange change, GraphPlan plan)
    {
        var next = new List<GraphNode>(plan.Components.Count);
        var delayed = new List<ComponentState>();
        foreach (var component in plan.Components)
        {
            if (change.Delayed.TryGetValue(component.Id, out var late))
            {
                var health = Health.Create([ComponentFaults.Waiting.Create(late.Id)], "", time.GetUtcNow());
                delayed.Add(new(component.Id, component.Name, health, component.References, null, null, null));
                continue;
            }

            var node = change.Next[component.Id]!;
            node.Plan = component;
            next.Add(node);
        }

        var gone = _nodes.Except(next).Reverse().ToList();
        var running = next.ToHashSet();
        _ports.Configure(change.ListPortClaims(running));
        _delayed = delayed; // set before _nodes, so that no reader sees a component twice
        _nodes = next;
        _byId = next.ToDictionary(node => node.Id, StringComparer.Ordinal);
        _byComponent = next.DistinctBy(node => node.Configured.Component)
            .ToDictionary(object (node) => node.Configured.Component!);
        _shapedBy = [.. plan.ShapedBy, .. change.Delayed.Values.Select(late => late.Id)];
        events.HeldSources.NoteGraph(
            next.ToDictionary(node => node.Id, IReadOnlyList<string> (node) => [.. node.Plan.References]));
        foreach (var (node, options) in change.Kept)
        {
            if (!running.Contains(node)) continue;
            await node.UpdateAsync(options, change.Unlisted[node.Id], CancellationToken.None);
            node.Reloaded();
        }

        // A source must have stopped before its replacement starts, because they share their positions.
        var replaced = gone.FindAll(node => !node.Plan.IsModule && _byId.ContainsKey(node.Id));
        foreach (var node in replaced) await node.DisposeAsync();
        foreach (var node in change.Made)
            if (running.Contains(node)) node.Start();
        foreach (var node in gone.Except(replaced))
        {
            await node.DisposeAsync();
            if (!_byId.ContainsKey(node.Id)) events.ComponentRemoved(node.Id);
        }

        // Dispose the components that an earlier planning pass created, but the final plan lacks.
        foreach (var node in change.Made.Except(next)) await node.DisposeAsync();
    }

    /// <returns>False if the component rejects its arguments. The reason is then added to the errors.</returns>
    private async Task<bool> TryMakeAsync(
        GraphNode node, object options, List<LoadError> errors, CancellationToken cancel)
    {
        try
        {
            await node.ApplyAsync(make(node.Plan.Name, node), options, cancel);
            return true;
        }
        catch (ComponentException refusal)
        {
            errors.Add(new(refusal.Message, node.Id));
            return false;
        }
    }

    private async Task ReevaluateAsync(GraphNode node, CancellationToken cancel)
    {
        var started = time.GetTimestamp();
        var unlisted = GraphNode.FindUnlisted(node.Plan, _byId.GetValueOrDefault);
        var result = node.Plan.Evaluate(id => _byId.GetValueOrDefault(id)?.Exports);
        if (result.Options is not null)
        {
            _ports.Configure(node.Id, result.Options);
            await node.UpdateAsync(result.Options, unlisted, cancel);
        }
        else node.Refused(string.Join("; ", result.Errors));
        _metrics.Evaluated(node.Id, started);
    }
}
