using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Configuration.Loading;
using Weir.Routing.Configuration.Syntax;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Components;

/// <summary>One component of the running graph with what is known of it.</summary>
internal sealed class GraphNode(
    ComponentPlan plan, LabelSets labels, Supervisor parent, TimeProvider time, NodeEvents events,
    Action<string> exported, Func<GraphNode, object, CancellationToken, Task<IReadOnlyList<string>>> reshape)
    : IComponentHost, IAsyncDisposable
{
    /// <summary>After a run of this length a fault counts as over.</summary>
    public static readonly TimeSpan SettledAfter = TimeSpan.FromSeconds(10);

    /// <summary>Longest wait for a component that stops. After it, the component is left behind.</summary>
    private static readonly TimeSpan StopMax = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _stop = new();
    private IComponent? _component;
    private Task _running = Task.CompletedTask;
    private object? _exports;
    private volatile Health? _refused;
    private Health? _fault;
    private Health _health = new(HealthState.Unknown, "not started", time.GetUtcNow());

    public string Id => Plan.Id;

    public TimeProvider Time => time;

    public NodeEvents Events => events;

    public Supervisor Supervisor { get; } = parent.CreateChild(plan.Id, "component");

    public LabelSets Labels => labels;

    public ComponentPlan Plan { get; set; } = plan;

    public required Func<CancellationToken, Task<IReadOnlySet<string>?>> ListGraph { get; init; }

    public Func<IReadOnlyList<ConfiguredComponent>>? ListConfigured { get; init; }

    public ConfiguredComponent Configured => new(Id, _component, Options);

    public object? Options { get; private set; }

    public object? Exports => Volatile.Read(ref _exports);

    /// <summary>Its first exports are still to come.</summary>
    public bool IsLate => _component is ILateExporter && Exports is null;

    public ComponentState State => new(
        Id, Plan.Name, _refused ?? OwnOrBlocked(Volatile.Read(ref _health)), Plan.References, Options, Exports,
        _component?.Status)
    {
        Component = _component,
    };

    public void Export(object exports)
    {
        if (!OptionEquality.AreEqual(Replace(exports), exports)) exported(Id);
    }

    public Task<IReadOnlyList<string>> ReshapeAsync(object exports, CancellationToken cancel) =>
        reshape(this, exports, cancel);

    public Task<IReadOnlySet<string>?> ListComponentsAsync(CancellationToken cancel) => ListGraph(cancel);

    IReadOnlyList<ConfiguredComponent>? IComponentHost.ListConfigured() => ListConfigured?.Invoke();

    /// <summary>Changes the exports without a word to those who use them.</summary>
    /// <returns>The former ones.</returns>
    public object? Replace(object? exports) => Interlocked.Exchange(ref _exports, exports);

    public void Report(HealthState state, string message)
    {
        var before = Volatile.Read(ref _health);
        if (before.State == state && before.Message == message) return;
        Volatile.Write(ref _health, new Health(state, message, time.GetUtcNow()));
        events.ComponentHealthChanged(Id, before.State, state, message);
    }

    /// <summary>Its newest arguments cannot be taken over, so it works with those it had; null: they can
    /// again.</summary>
    public void Refused(string? reason)
    {
        if (_refused?.Message == reason) return;
        _refused = reason is null ? null : new Health(HealthState.Unhealthy, reason, time.GetUtcNow());
        events.ComponentHealthChanged(
            Id, reason is null ? HealthState.Unhealthy : HealthState.Healthy,
            reason is null ? HealthState.Healthy : HealthState.Unhealthy, reason ?? "its arguments were applied");
    }

    /// <exception cref="ComponentException">The arguments cannot work; the component keeps what it had.</exception>
    public async ValueTask ApplyAsync(IComponent component, object options, CancellationToken cancel)
    {
        _component = component;
        await component.ApplyAsync(options, cancel);
        Options = options;
        Refused(null);
        if (_health.State is HealthState.Unknown) Report(HealthState.Healthy, "arguments applied");
    }

    public ValueTask ReapplyAsync(object options, CancellationToken cancel) =>
        ApplyAsync(_component ?? throw new InvalidOperationException($"{Id} was never made"), options, cancel);

    public void Reloaded() => _component?.Reloaded();

    public void Start()
    {
        var component = _component ?? throw new InvalidOperationException($"{Id} was never made");
        _running = Task.Run(() => Supervisor.RunAsync(
            cancel => RunOnceAsync(component, cancel), RestartPolicy.Forever, _stop.Token));
    }

    /// <summary>Stops the component and waits for it. Batches that it has sent are still delivered.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        if (!await Supervisor.EndedAsync(_running, StopMax)) return; // it may still use what would be disposed
        if (_component is not null) await _component.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>A healthy source is held back while the spool takes nothing or a destination has no endpoint, whatever
    /// it says of itself.</summary>
    private Health OwnOrBlocked(Health own)
    {
        if (own.State != HealthState.Healthy || !IsSource) return own;
        var reason = events.HeldSources.HolderOf(Id) is { } destination
            ? $"{destination}, which has no endpoint"
            : events.SpoolTrouble is { } trouble ? $"the spool: {trouble}"
            : events.HeldSources.Backlogged.TryGetValue(Id, out var full)
                ? $"the spool: the backlog of {full} is full; `weir status` names the lane" : null;
        return reason is null ? own : own with { State = HealthState.Blocked, Message = $"held back by {reason}" };
    }

    private bool IsSource => ComponentKinds.IsSource(Plan.Name);

    private async Task RunOnceAsync(IComponent component, CancellationToken cancel)
    {
        var ended = false;
        try
        {
            await using var settled = time.CreateTimer(
                _ => Settle(), null, _fault is null ? Timeout.InfiniteTimeSpan : SettledAfter,
                Timeout.InfiniteTimeSpan);
            await component.RunAsync(cancel);
            ended = true;
        }
        finally
        {
            if (ended) Report(HealthState.Exited, "finished");
            else if (!cancel.IsCancellationRequested)
            {
                Report(HealthState.Unhealthy, "it faulted and is restarting: see the log for the error");
                _fault = Volatile.Read(ref _health);
            }
        }
    }

    /// <summary>What the component has said of itself since the fault stands.</summary>
    private void Settle()
    {
        if (ReferenceEquals(Volatile.Read(ref _health), _fault))
            Report(HealthState.Healthy, "restarted after a failure");
    }
}
