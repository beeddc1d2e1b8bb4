using Weir.Node.Alerting;
using Weir.Node.Cluster;
using Weir.Node.HostChecks;
using Weir.Node.Platform;
using Weir.Node.RemoteConfig;
using Weir.Node.Sources;
using Weir.Node.Sources.Files.Reading;
using Weir.Node.Store;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Wiring;

/// <summary>What ties components to the process and the fleet that they run in. A trial has none of it.</summary>
internal sealed record NodeTies
{
    /// <summary>What sources go on from where they have no positions yet.</summary>
    public AlloyStorage Alloy { get; init; } = AlloyStorage.None;

    /// <summary>Whether the node runs the built-in configuration. A reload can change that.</summary>
    public Func<bool> IsBuiltIn { get; init; } = () => false;

    public HostNameForm HostNameForm { get; init; }

    public LogFileSystem FileSystem { get; init; } = new();

    /// <summary>Null: the node does not check its host.</summary>
    public HostMachine? Machine { get; init; }

    /// <summary>Ends the run, as SIGTERM does.</summary>
    public Action Stop { get; init; } = () => { };

    /// <summary>Nothing is delivered, so sources must not tell others what they have read.</summary>
    public bool IsTrial { get; init; }

    /// <summary>The node's storage folder; null until the node is built.</summary>
    public string? StoragePath { get; init; }

    /// <summary>The broker's settings that the node was started with.</summary>
    public BrokerWiring Broker { get; init; } = new();

    public ClusterLinks Links { get; init; } = new();

    /// <summary>Who does the work of clustered components; null: this node does it all.</summary>
    public IWorkSharing? Sharing { get; init; }

    /// <summary>Returns null in a trial, and until the node is built.</summary>
    public Func<AlertService?> GetAlerts { get; init; } = () => null;

    /// <summary>Returns null on a node without a store.</summary>
    public Func<StoreUsage?> MeasureStore { get; init; } = () => null;

    /// <summary>What a server of configurations is told.</summary>
    public NodeFacts Facts { get; init; } = NodeFacts.None;
}
