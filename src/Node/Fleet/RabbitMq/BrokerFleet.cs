using Weir.Node.Fleet.Cluster;
using Weir.Node.OperatingSystem;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.RabbitMq;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Connects a node to a fleet that shares a RabbitMQ broker. It owns the broker client and the node's
/// writers.</summary>
internal sealed class BrokerFleet : IFleet
{
    private readonly ClusterBlockOptions _options;
    private readonly RabbitMqBroker _broker;
    private readonly NodeEvents _events;
    private readonly TimeProvider _time;
    private readonly HandoverLedger _ledger;
    private readonly ClusterRoute _route;
    private ILiveWriters? _live;
    private ShardedWriters? _writers;
    private Task _following = Task.CompletedTask;

    private BrokerFleet(
        ClusterBlockOptions options, ClusterRoute route, RabbitMqBroker broker, HandoverLedger ledger,
        NodeEvents events, TimeProvider time)
    {
        _ledger = ledger;
        _options = options;
        _broker = broker;
        _events = events;
        _time = time;
        _route = route;
    }

    public FragmentRoute Route => _route;

    /// <summary>Connects in the background.</summary>
    /// <param name="node">Id of this node.</param>
    /// <param name="spool">The spool's folder.</param>
    /// <param name="firstId">A lower bound for the ids of the fragments that are sealed during this run of the
    /// node.</param>
    public static BrokerFleet Open(
        ClusterBlockOptions options, string node, string spool, long firstId, NodeEvents events, TimeProvider time)
    {
        var (log, metrics) = (events.Log, events.Metrics);
        var epochs = EpochFile.Add(spool, firstId, log);
        var ledger = HandoverLedger.Open(spool, log, time);
        metrics.Gauge("weir_cluster_shards", "Shards of each destination, as this node is configured.").With()
            .Set(options.Shards);
        // Alloy's dashboards read these two metric names. A standalone node exports neither: Alloy's alert compares the
        // number of nodes that export cluster_node_info with the cluster size in cluster_node_peers, and standalone
        // nodes would make the two differ.
        metrics.Alias("weir_build_info", "cluster_node_info");
        metrics.Alias("weir_cluster_members", "cluster_node_peers");
        var names = new ShardNames(options.Name);
        var givenUp = new GivenUpFragments(names, options.Shards);
        var broker = new RabbitMqBroker(
            new RabbitMqOptions
            {
                Brokers = options.Addresses,
                Cluster = options.Name,
                Node = node,
                DisplayName = NameOf(options),
                Username = options.Username,
                Password = options.Password,
                PasswordFile = options.PasswordFile,
                Tls = options.Tls,
                Sizes = new QueueSizes
                {
                    Shard = options.ShardMaxBytes.Bytes,
                    Parked = options.ParkedMaxBytes.Bytes,
                    DeadLetters = options.DeadLettersMaxBytes.Bytes,
                },
                Shards = options.Shards,
                ShardCountQueue = names.ShardCount,
                GivenUpQueue = names.GivenUp,
                ReturnOf = options.Roles.Contains(NodeSelf.Writer) ? givenUp.ReturnOf : null,
            },
            events, new BrokerEvents(log, metrics, time), time, Random.Shared);
        BrokerFleet? made = null;
        var route = new ClusterRoute(broker, names, node, options.Shards)
        {
            HeldBackBy = (destination, tenant, shard) => made?.HeldBackBy(destination, tenant, shard) ?? "",
            Epochs = epochs,
        };
        return made = new BrokerFleet(options, route, broker, ledger, events, time);
    }

    public ClusterLinks Attach(NodeDelivery delivery)
    {
        _writers = !_options.Roles.Contains(NodeSelf.Writer) ? null : new ShardedWriters(
            _broker, _route.Names, _route.Node, _route.Shards,
            new TenantGates(_time, (destination, endpoint, tenant) =>
                Volatile.Read(ref _live)?.CountServing(destination, endpoint, tenant) ?? 1),
            delivery.Pauses, _events, _time, Random.Shared, _ledger);
        return new ClusterLinks(_broker, () => _broker.Status, _writers, _route.Shards)
        {
            Roles = _options.Roles,
            Name = NameOf(_options),
            Letters = destinations => new ClusterDeadLetters(
                _broker, _route.Names, _route.Shards, destinations, _time, _ledger),
            Handovers = _ledger,
            Writers = _writers,
            IsUndefined = IsUndefined,
            Supervisors = _writers is null ? [_broker.Supervisor] : [_writers.Supervisor, _broker.Supervisor],
        };
    }

    /// <summary>Starts dividing the shards among the live writers, which continues until the node stops.</summary>
    public Task StartAsync(ClusterPart node, CancellationToken stop)
    {
        var live = node.Participation.Members;
        Volatile.Write(ref _live, live);
        if (_writers is { } writers)
        {
            _following = writers.Supervisor.RunAsync(
                end => writers.FollowAsync(live, end), RestartPolicy.Forever, stop);
        }

        return Task.CompletedTask;
    }

    public async ValueTask LeaveAsync()
    {
        await _following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (_writers is not null) await _writers.DrainAsync();
    }

    /// <summary>Whether the broker is connected, and no live writer has endpoints for the destination.</summary>
    private bool IsUndefined(string destination) => Volatile.Read(ref _live) is { } live
        && _broker.Status.IsConnected && live.WritersOf(destination).Count == 0;

    private string HeldBackBy(string destination, string tenant, int shard) =>
        Volatile.Read(ref _live)?.HeldBackBy(destination, tenant, shard) ?? "";

    public async ValueTask DisposeAsync()
    {
        if (_writers is not null) await _writers.DisposeAsync();
        await _broker.DisposeAsync();
        _ledger.Dispose();
    }

    private static string NameOf(ClusterBlockOptions options) =>
        options.NodeName.Length > 0 ? options.NodeName : HostName.Short;
}
