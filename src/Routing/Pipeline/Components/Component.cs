using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>The services that the graph provides to a component.</summary>
public interface IComponentHost
{
    /// <summary>The component's id, <c>loki.write.default</c>.</summary>
    string Id { get; }

    TimeProvider Time { get; }

    NodeEvents Events { get; }

    /// <summary>The component's node in the actor tree. It is the parent of everything that the component
    /// runs.</summary>
    Supervisor Supervisor { get; }

    /// <summary>The node's table of label sets.</summary>
    LabelSets Labels { get; }

    /// <summary>The graph's listening sockets. A host without a graph returns a new table, so no socket is handed over
    /// between listeners.</summary>
    internal PortTable Ports => new();

    /// <summary>Null if the host has no graph.</summary>
    internal StartGate? StartGate => null;

    /// <summary>The component's place at the <see cref="StartGate"/>. Null unless it is a source with a
    /// position.</summary>
    internal GatedSource? Gated => null;

    /// <summary>Publishes new exports. Components that use them are evaluated again. Equal exports change
    /// nothing.</summary>
    void Export(object exports);

    /// <summary>Publishes new exports that determine which components exist, such as a module's source, and waits until
    /// those components run. Must not be called from <see cref="IComponent.ApplyAsync"/>, because the graph is busy
    /// then.</summary>
    /// <returns>The error messages. If there are any, the previous exports and components stay in use.</returns>
    Task<IReadOnlyList<string>> ReshapeAsync(object exports, CancellationToken cancel)
    {
        Export(exports); // without a graph, nothing can reject the exports
        return Task.FromResult<IReadOnlyList<string>>([]);
    }

    /// <summary>The ids of all configured components. Waits for a reload in progress, so that removed components have
    /// stopped. Must not be called from <see cref="IComponent.ApplyAsync"/>.</summary>
    /// <returns>Null if the host has no graph.</returns>
    Task<IReadOnlySet<string>?> ListComponentsAsync(CancellationToken cancel) =>
        Task.FromResult<IReadOnlySet<string>?>(null);

    /// <summary>The components of the configuration in force, in order of evaluation. Never waits.</summary>
    /// <returns>Null if the host has no graph.</returns>
    internal IReadOnlyList<ConfiguredComponent>? ListConfigured() => null;

    /// <returns>The arguments in force if the object is a component of the running configuration, or else
    /// null.</returns>
    internal object? FindOptions(object component) =>
        ListConfigured()?.FirstOrDefault(one => ReferenceEquals(one.Component, component))?.Options;

    /// <summary>The ids of the discoveries that the arguments depend on, directly or indirectly, and that have not
    /// listed their targets yet. Meant to be read in <see cref="IComponent.ApplyAsync"/>.</summary>
    internal IReadOnlyList<string> UnlistedDiscoveries => [];

    /// <summary>Reports that this <see cref="IDiscovery"/> has exported a complete list of targets.</summary>
    internal void NoteListed()
    {
        // Without a graph, no component waits for the list.
    }

    /// <summary>Reports the state of the component as text, and clears its faults. Weir's own components use it only
    /// for states without a fault.</summary>
    void Report(HealthState state, string message);

    /// <summary>Replaces the component's faults.</summary>
    /// <param name="activity">The status message to show if no fault affects the component's state, such as <c>3
    /// files</c>.</param>
    internal void Report(IReadOnlyList<Fault> faults, string activity = "")
    {
        var health = Health.Create(faults, activity, Time.GetUtcNow());
        Report(health.State, health.Message);
    }

    /// <summary>Reports that a limit which follows the memory was reached. The fault is shown beside the component's
    /// own, and ends by itself. Thread-safe.</summary>
    internal void ReportLimit(Fault fault) => Report([fault]);
}

/// <summary>Thrown if a component's arguments have the right types but cannot be applied. The component keeps its
/// previous arguments.</summary>
public sealed class ComponentException(string message, Exception? cause = null) : Exception(message, cause)
{
    internal ComponentException(Fault fault)
        : this(fault.Message) => Fault = fault;

    /// <summary>Set if the code that throws knows the kind of fault.</summary>
    internal Fault? Fault { get; }
}

/// <summary>A running component of the configured graph.</summary>
public interface IComponent : IAsyncDisposable
{
    /// <summary>Applies arguments: once before <see cref="RunAsync"/>, then at each change. Calls never
    /// overlap.</summary>
    /// <exception cref="ComponentException">The arguments cannot be applied. Nothing was changed.</exception>
    ValueTask ApplyAsync(object options, CancellationToken cancel);

    /// <summary>Called before a reload changes anything, with the arguments that it would apply.</summary>
    /// <exception cref="ComponentException">The whole reload has to be rejected.</exception>
    void CheckReload(object options)
    {
        // Most components find out only when they apply the arguments.
    }

    /// <summary>Called after a new configuration that still has this component was loaded, and any changed arguments
    /// were applied. The component may retry work that it had given up on.</summary>
    void Reloaded()
    {
        // Most components have nothing to retry.
    }

    /// <summary>Runs until it is cancelled. After a fault the graph restarts it, counts the fault and shows it as
    /// unhealthy.</summary>
    Task RunAsync(CancellationToken cancel);

    /// <summary>The details that the admin endpoint shows, such as targets, positions and endpoints. They must not
    /// include secrets.</summary>
    object? Status { get; }
}

/// <summary>A component with typed arguments.</summary>
public abstract class Component<TOptions>(IComponentHost host) : IComponent
    where TOptions : class
{
    protected IComponentHost Host { get; } = host;

    protected string Id => Host.Id;

    protected TimeProvider Time => Host.Time;

    protected NodeEvents Events => Host.Events;

    protected LabelSets Labels => Host.Labels;

    protected IProcessLog Log => Host.Events.Log;

    public virtual object? Status => null;

    public ValueTask ApplyAsync(object options, CancellationToken cancel) => ApplyAsync((TOptions)options, cancel);

    public void CheckReload(object options) => CheckReload((TOptions)options);

    public virtual void Reloaded()
    {
        // Most components have nothing to retry.
    }

    public virtual Task RunAsync(CancellationToken cancel) => Task.Delay(Timeout.Infinite, cancel);

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected abstract ValueTask ApplyAsync(TOptions options, CancellationToken cancel);

    /// <inheritdoc cref="IComponent.CheckReload"/>
    protected virtual void CheckReload(TOptions options)
    {
    }
}
