using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>One component of the running graph, with its options, exports and health.</summary>
internal sealed class GraphNode(
    ComponentPlan plan, LabelSets labels, Supervisor parent, TimeProvider time, NodeEvents events,
    Action<string> exported, Func<GraphNode, object, CancellationToken, Task<IReadOnlyList<string>>> reshape)
    : IComponentHost, IAsyncDisposable
{
    /// <summary>After a restarted component has run this long, its crash no longer counts against its health.</summary>
    public static readonly TimeSpan SettledAfter = TimeSpan.FromSeconds(10);

    /// <summary>The longest wait for a component to stop. After that, the component is abandoned without being
    /// disposed.</summary>
    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(30);

    /// <summary>The longest wait for a discovery's first list of targets. After it, the list counts as complete, so
    /// that a discovery that keeps failing does not keep former targets forever.</summary>
    public static readonly TimeSpan FirstListingTimeMax = TimeSpan.FromMinutes(5);

    private readonly CancellationTokenSource _stop = new();
    private readonly ComponentHealth _health = new(plan.Id, time, events);
    private readonly GatedSource? _gated;
    private IComponent? _component;
    private Task _running = Task.CompletedTask;
    private object? _exports;
    private ITimer? _listingTimer;
    private bool _isListed;

    public string Id => Plan.Id;

    public TimeProvider Time => time;

    public NodeEvents Events => events;

    public Supervisor Supervisor { get; } = parent.CreateChild(plan.Id, "component");

    public LabelSets Labels => labels;

    public required PortTable Ports { get; init; }

    PortTable IComponentHost.Ports => Ports;

    public required StartGate StartGate
    {
        get;
        init
        {
            field = value;
            if (ComponentKinds.HasPosition(Plan.Name)) _gated = new GatedSource(Id, value);
        }
    }

    StartGate? IComponentHost.StartGate => StartGate;

    GatedSource? IComponentHost.Gated => _gated;

    /// <inheritdoc cref="GatedSource.HasSkimmed"/>
    public bool HasSkimmed => _gated?.HasSkimmed == true;

    public ComponentPlan Plan { get; set; } = plan;

    public required Func<CancellationToken, Task<IReadOnlySet<string>?>> ListGraph { get; init; }

    public Func<IReadOnlyList<ConfiguredComponent>>? ListConfigured { get; init; }

    public Func<object, GraphNode?>? FindByComponent { get; init; }

    public ConfiguredComponent Configured => new(Id, _component, Options);

    public object? Options { get; private set; }

    public object? Exports => Volatile.Read(ref _exports);

    /// <summary>Whether the component is an <see cref="ILateExporter"/> that has not exported yet.</summary>
    public bool IsLate => _component is ILateExporter && Exports is null;

    public ComponentState State => new(
        Id, Plan.Name, AddBackpressure(_health.Current), Plan.References, Options, Exports, _component?.Status)
    {
        Component = _component,
        Progress = _health.Progress,
    };

    public IReadOnlyList<string> UnlistedDiscoveries { get; set; } = [];

    /// <summary>Returns the discoveries that a component depends on and that have not listed their targets
    /// yet.</summary>
    /// <remarks>Call it before the plan is evaluated. A discovery first exports its targets and then counts as listed,
    /// so a later call could report it as listed although the evaluation saw its empty initial list.</remarks>
    public static IReadOnlyList<string> FindUnlisted(ComponentPlan plan, Func<string, GraphNode?> find)
    {
        var unlisted = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var node in plan.References.Select(find).OfType<GraphNode>())
        {
            unlisted.UnionWith(node.UnlistedDiscoveries);
            if (node._component is IDiscovery && !Volatile.Read(ref node._isListed)) unlisted.Add(node.Id);
        }

        return [.. unlisted];
    }

    /// <summary>Whether a load must create the component anew, instead of applying these arguments to it.</summary>
    public bool MustBeReplaced(object options)
    {
        if (HasSkimmed) return true;
        // A held source has already chosen and labelled a batch with its old arguments. A discovery would keep
        // exporting its old targets until its next refresh.
        var isHeld = StartGate.IsClosed(Id) && (_gated is not null || ComponentKinds.IsDiscovery(Plan.Name));
        return (Plan.IsModule || isHeld) && !OptionEquality.AreEqual(Options, options);
    }

    public void NoteListed()
    {
        if (_component is not IDiscovery || Interlocked.Exchange(ref _isListed, true)) return;
        _listingTimer?.Dispose();
        exported(Id);
    }

    public void Export(object exports)
    {
        if (!OptionEquality.AreEqual(Replace(exports), exports)) exported(Id);
    }

    public Task<IReadOnlyList<string>> ReshapeAsync(object exports, CancellationToken cancel) =>
        reshape(this, exports, cancel);

    public Task<IReadOnlySet<string>?> ListComponentsAsync(CancellationToken cancel) => ListGraph(cancel);

    IReadOnlyList<ConfiguredComponent>? IComponentHost.ListConfigured() => ListConfigured?.Invoke();

    object? IComponentHost.FindOptions(object component) => FindByComponent?.Invoke(component)?.Configured.Options;

    /// <summary>Replaces the exports without notifying the components that use them.</summary>
    /// <returns>The previous exports.</returns>
    public object? Replace(object? exports) => Interlocked.Exchange(ref _exports, exports);

    public void Report(HealthState state, string message) => _health.Report(state, message);

    void IComponentHost.Report(IReadOnlyList<Fault> faults, string activity) => _health.Report(faults, activity);

    void IComponentHost.ReportLimit(Fault fault) => _health.ReportLimit(fault);

    /// <summary>Reports why the newest arguments were rejected, so that the component runs with its previous ones. Null
    /// clears that fault.</summary>
    public void Refused(string? reason) => _health.SetArgumentError(reason);

    /// <exception cref="ComponentException">The arguments cannot be applied. The component keeps its previous
    /// ones.</exception>
    public async ValueTask ApplyAsync(IComponent component, object options, CancellationToken cancel)
    {
        _component = component;
        await component.ApplyAsync(options, cancel);
        Options = options;
        Refused(null);
        if (_health.Current.State is HealthState.Unknown) Report(HealthState.Healthy, "arguments applied");
    }

    /// <summary>Applies the arguments if they have changed. An <see cref="IDiscoveryConsumer"/> also gets them again if
    /// <paramref name="unlisted"/> has changed. If the component rejects them, its previous arguments stay in
    /// use.</summary>
    /// <param name="unlisted">The discoveries that have not listed their targets yet, from
    /// <see cref="FindUnlisted"/>.</param>
    public async Task UpdateAsync(object options, IReadOnlyList<string> unlisted, CancellationToken cancel)
    {
        var component = _component ?? throw new InvalidOperationException($"{Id} was never made");
        var hasListingChanged = !unlisted.SequenceEqual(UnlistedDiscoveries);
        UnlistedDiscoveries = unlisted;
        if (hasListingChanged) exported(Id); // so that dependent components update their unlisted discoveries too
        var mustApply = hasListingChanged && component is IDiscoveryConsumer;
        if (!mustApply && OptionEquality.AreEqual(Options, options))
        {
            Refused(null);
            return;
        }

        try
        {
            await ApplyAsync(component, options, cancel);
        }
        catch (ComponentException refusal)
        {
            Refused(refusal.Message);
            events.Log.Write(LogSeverity.Error, Id, "keeping the previous arguments",
                new LogField("error", refusal.Message));
        }
    }

    /// <returns>Why the running component rejects a reload with these arguments, or null.</returns>
    public string? FindObjection(object options)
    {
        try
        {
            if (!OptionEquality.AreEqual(Options, options)) _component?.CheckReload(options);
            return null;
        }
        catch (ComponentException objection)
        {
            return objection.Message;
        }
    }

    public void Reloaded() => _component?.Reloaded();

    public void Start()
    {
        var component = _component ?? throw new InvalidOperationException($"{Id} was never made");
        if (component is IDiscovery)
            _listingTimer = time.CreateTimer(_ => NoteListed(), null, FirstListingTimeMax, Timeout.InfiniteTimeSpan);
        _running = Task.Run(() => Supervisor.RunAsync(
            cancel => RunOnceAsync(component, cancel), RestartPolicy.Forever, _stop.Token));
    }

    /// <summary>Stops the component and waits for it. Batches that it has sent are still delivered.</summary>
    public async ValueTask DisposeAsync()
    {
        _listingTimer?.Dispose();
        _health.StopTimers();
        await _stop.CancelAsync();
        if (!await Supervisor.EndedAsync(_running, StopMax)) return; // a component that still runs must not be disposed
        if (_component is not null) await _component.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>Marks a healthy source as blocked while the spool accepts nothing, a destination has no endpoint, or a
    /// backlog is full. Its lag fault is then removed, because it is only a consequence.</summary>
    private Health AddBackpressure(Health own)
    {
        if (own.State != HealthState.Healthy || !ComponentKinds.IsSource(Plan.Name)) return own;
        var blocked = ComponentFaults.Blocked.Create();
        if (events.HeldSources.HolderOf(Id) is { } destination) blocked = blocked.With("destination", destination);
        else if (events.SpoolTrouble is { } trouble) blocked = blocked.With("spool", trouble);
        else if (events.HeldSources.Backlogged.TryGetValue(Id, out var full)) blocked = blocked.With("backlog", full);
        else return own;
        return Health.Create([blocked, .. own.Faults.Where(one => one.Kind != ComponentFaults.Lagging)], "", own.Since);
    }

    private async Task RunOnceAsync(IComponent component, CancellationToken cancel)
    {
        var ended = false;
        try
        {
            await using var settled = time.CreateTimer(
                _ => _health.SetCrashed(false), null, _health.HasCrashed ? SettledAfter : Timeout.InfiniteTimeSpan,
                Timeout.InfiniteTimeSpan);
            await using var reviews = component is IProgressSource source
                ? new ProgressTimer(source, _health, time) : null;
            await component.RunAsync(cancel);
            ended = true;
        }
        finally
        {
            if (ended) Report(HealthState.Exited, "finished");
            if (!cancel.IsCancellationRequested) _health.SetCrashed(!ended);
        }
    }
}
