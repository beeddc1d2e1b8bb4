using Weir.Node.Application.Settings;
using Weir.Node.Deliver.Spool;
using Weir.Node.Features;
using Weir.Node.Fleet.Cluster;
using Weir.Node.Fleet.RabbitMq;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.RabbitMq;

namespace Weir.Node.Application.Wiring;

/// <summary>Connects a node to a RabbitMQ fleet. No other type refers to the RabbitMq folders: the rest of the node
/// sees an <see cref="IFleet"/>.</summary>
internal sealed class BrokerWiring
{
    private readonly ClusterBlockOptions? _block;
    private readonly ClusterBlockOptions? _options;

    /// <summary>Creates the wiring for a test run, which never uses a broker.</summary>
    public BrokerWiring()
    {
    }

    /// <param name="configuration">Null for the built-in configuration.</param>
    public BrokerWiring(ClusterOverrides overrides, ReadConfiguration? configuration)
    {
        var block = configuration?.FindBlock<ClusterBlockOptions>("cluster");
        _block = block ?? new ClusterBlockOptions();
        _options = overrides.Apply(block, out var problems);
        Problems = problems;
    }

    /// <summary>The errors in the flags, the variables and the <c>cluster</c> block.</summary>
    public IReadOnlyList<string> Problems { get; } = [];

    public bool IsConfigured => _options is not null;

    public bool IsWriter => _options is not null && _options.Roles.Contains(NodeSelf.Writer);

    public Feature CreateFeature() => new RabbitMqFeature(_block);

    /// <summary>Opens the RabbitMQ fleet. Call it only if a broker is configured.</summary>
    public IFleet Open(NodeIdentity identity, SqliteSpool spool, string folder, NodeEvents events, TimeProvider time) =>
        BrokerFleet.Open(_options!, identity.Id, folder, spool.FirstId, events, time);

    /// <inheritdoc cref="ShardMetrics"/>
    public static void RegisterMetrics(MetricRegistry metrics) => ShardMetrics.Register(metrics);

    /// <inheritdoc cref="FormerBroker.WarnIfUsed"/>
    public static Func<IEnumerable<ComponentState>> WarnIfUsed(string spool, IProcessLog log, DateTimeOffset now) =>
        FormerBroker.WarnIfUsed(spool, log, now);
}
