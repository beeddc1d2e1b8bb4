using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>Watches a system that runs services, such as a container engine. It reports conditions, and leaves their
/// interpretation to <see cref="ServiceJudge"/>. Thread-safe.</summary>
internal interface IServicePlatform
{
    PlatformKind Kind { get; }

    /// <summary>Whether the platform has answered since this watch began.</summary>
    bool HasConnected { get; }

    /// <summary>The Kubernetes namespaces to which the watch is limited; empty for all.</summary>
    IReadOnlyList<string> Namespaces => [];

    Task RunAsync(CancellationToken cancel);

    /// <summary>Returns the platform's part of the host report, without I/O.</summary>
    HostReport Read();

    /// <returns>When the report can next change without any event; null if it cannot.</returns>
    DateTimeOffset? FindNextChange(DateTimeOffset after);

    /// <param name="needsDetails">Selects the instances for which the platform may fetch details that cost extra
    /// requests, such as a container's uptime and resource usage.</param>
    /// <returns>Null if the platform has not listed its instances within
    /// <see cref="HostCheckLimits.ListTimeMax"/>.</returns>
    Task<List<InstancePart>?> ListAsync(Func<InstancePart, bool> needsDetails);

    /// <summary>Waits until the watch has seen the changes made before the call, so that a check does not judge the
    /// state from before a deploy.</summary>
    /// <param name="name">As in <c>weir services NAME</c>.</param>
    /// <returns>False if it has not caught up within <see cref="HostCheckLimits.ListTimeMax"/>.</returns>
    Task<bool> CatchUpAsync(string name) => Task.FromResult(true);

    /// <returns>The recorded deploys. The caller must not modify them.</returns>
    List<Deploy> ListDeploys() => [];

    /// <inheritdoc cref="ListDeploys"/>
    List<ServiceEvent> ListEvents() => [];

    /// <summary>Lists the faults of Weir itself that the watch has found, as of the last <see cref="Read"/>.</summary>
    List<Fault> ListFaults() => [];

    /// <summary>Lists the names of the platform's instances without I/O. While this node is unreachable, <c>weir
    /// services --check</c> uses the last reported names to decide whether the node may run the service in
    /// question.</summary>
    /// <returns>Null if the names are unknown, so that any instance may run here.</returns>
    List<(ServiceKey Service, string Instance)>? ListNames() => null;
}

/// <summary>The facilities that a node provides to its platforms.</summary>
/// <param name="Changed">The platform sets it when its report has changed.</param>
/// <param name="Folder">The folder in which records survive restarts; null keeps them only in memory.</param>
/// <param name="Deployed">The platform calls it at once when there may be a new deploy.</param>
internal sealed record PlatformContext(Signal Changed, TimeProvider Time, string? Folder, Action Deployed)
{
    /// <summary>When the node started. A watch begins later.</summary>
    public DateTimeOffset StartedAt { get; init; }
}

/// <summary>A platform to watch because a configured component uses it, such as the engine of a
/// <c>loki.source.docker</c>. One watch runs for each address, and is restarted when the options change.</summary>
internal sealed record PlatformSource(string Address, object? Options, Func<PlatformContext, IServicePlatform> Create);
