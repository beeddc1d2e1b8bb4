using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Pipeline.Components;

/// <summary>What the graph gives a component.</summary>
public interface IComponentHost
{
    /// <summary>The component's id, <c>loki.write.default</c>.</summary>
    string Id { get; }

    TimeProvider Time { get; }

    NodeEvents Events { get; }

    /// <summary>The component in the tree of actors. It is the parent of everything that the component runs.</summary>
    Supervisor Supervisor { get; }

    /// <summary>The node's table of label sets.</summary>
    LabelSets Labels { get; }

    /// <summary>The graph's listening sockets. A host without a graph hands none over.</summary>
    internal PortTable Ports => new();

    /// <summary>Publishes new exports. Components that use them are evaluated again. Equal exports change
    /// nothing.</summary>
    void Export(object exports);

    /// <summary>Publishes new exports that say which components there are, and waits until these run. Must not be
    /// called from <see cref="IComponent.ApplyAsync"/>: the graph is busy then.</summary>
    /// <returns>Errors, one an element; when there is any, the former exports and components stay.</returns>
    Task<IReadOnlyList<string>> ReshapeAsync(object exports, CancellationToken cancel)
    {
        Export(exports); // a host without a graph has nothing to refuse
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

    /// <summary>The ids of the discoveries that the arguments depend on, directly or not, and whose first listing is
    /// still to come. For <see cref="IComponent.ApplyAsync"/>.</summary>
    internal IReadOnlyList<string> UnlistedDiscoveries => [];

    /// <summary>An <see cref="IDiscovery"/> has exported a complete list.</summary>
    internal void NoteListed()
    {
        // Without a graph, nothing waits for it.
    }

    /// <summary>Reports the state of the component as text, and clears its faults. Weir's own components use it only
    /// for states without a fault.</summary>
    void Report(HealthState state, string message);

    /// <summary>Replaces the component's faults.</summary>
    /// <param name="activity">Its message if no fault affects its state, such as <c>3 files</c>.</param>
    internal void Report(IReadOnlyList<Fault> faults, string activity = "")
    {
        var health = Health.Create(faults, activity, Time.GetUtcNow());
        Report(health.State, health.Message);
    }
}

/// <summary>The arguments have the right types but cannot work. The component keeps its old ones.</summary>
public sealed class ComponentException(string message) : Exception(message)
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
    /// <exception cref="ComponentException">They cannot work; nothing changed.</exception>
    ValueTask ApplyAsync(object options, CancellationToken cancel);

    /// <summary>A new configuration was loaded and still has this component. Changed arguments were applied before.
    /// The component may try again what it had given up.</summary>
    void Reloaded()
    {
        // Most components give nothing up.
    }

    /// <summary>Runs until it is cancelled. After a fault the graph restarts it, counts the fault and shows it as
    /// unhealthy.</summary>
    Task RunAsync(CancellationToken cancel);

    /// <summary>What the admin endpoint shows: targets, positions, endpoints. Never a secret.</summary>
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

    public virtual void Reloaded()
    {
        // Most components give nothing up.
    }

    public virtual Task RunAsync(CancellationToken cancel) => Task.Delay(Timeout.Infinite, cancel);

    public virtual ValueTask DisposeAsync() => ValueTask.CompletedTask;

    protected abstract ValueTask ApplyAsync(TOptions options, CancellationToken cancel);
}
