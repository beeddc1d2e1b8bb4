using Weir.Node.Collect.Sources;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Node.Deliver.Store;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.RemoteConfig;
using Weir.Node.OperatingSystem;
using Weir.Node.Watch.Alerting;
using Weir.Node.Watch.HostChecks;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Wiring;

/// <summary>The connections between components and the process and fleet that they run in. A test run uses the
/// defaults.</summary>
internal sealed record NodeTies
{
    /// <summary>Alloy's storage, from which sources resume if they have no position of their own.</summary>
    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>Whether the node runs the built-in configuration. A reload can change that.</summary>
    public Func<bool> IsBuiltIn { get; init; } = () => false;

    public HostNameForm HostNameForm { get; init; }

    public LogFileSystem FileSystem { get; init; } = new();

    /// <summary>The machine that the host checks inspect. Null if the node runs no host checks.</summary>
    public HostMachine? Machine { get; init; }

    /// <summary>Ends the run, as SIGTERM does.</summary>
    public Action Stop { get; init; } = () => { };

    /// <summary>Whether this is a test run. Nothing is delivered then, so sources must not report their progress to
    /// other systems.</summary>
    public bool IsTrial { get; init; }

    /// <summary>The node's storage folder; null until the node is built.</summary>
    public string? StoragePath { get; init; }

    /// <summary>The broker's settings that the node was started with.</summary>
    public BrokerWiring Broker { get; init; } = new();

    public ClusterLinks Links { get; init; } = new();

    /// <summary>Divides the work of clustered components among nodes. If null, this node does all of it.</summary>
    public IWorkSharing? Sharing { get; init; }

    /// <summary>Returns the alert service. It returns null in a test run, and until the node is built.</summary>
    public Func<AlertService?> GetAlerts { get; init; } = () => null;

    /// <summary>Measures the embedded store. It returns null on a node without one.</summary>
    public Func<StoreUsage?> MeasureStore { get; init; } = () => null;

    /// <summary>The facts that the node reports to a configuration server.</summary>
    public CollectorFacts Facts { get; init; } = CollectorFacts.None;
}
