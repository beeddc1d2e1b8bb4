using Akka.Actor;
using Akka.Streams;
using Weir.Node.Deliver.Spool;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Chooses the node's <see cref="IFleet"/>: standalone, broker, host or writer.</summary>
internal static class Fleets
{
    /// <param name="member">Null if the node has not joined a cluster.</param>
    /// <param name="broker">Opens a fleet that uses a broker. Null if no broker is configured.</param>
    /// <exception cref="IOException">A setting cannot be used.</exception>
    public static IFleet Open(
        Membership? member, FleetSettings settings, Func<IFleet>? broker, NodeIdentity identity, SqliteSpool spool,
        ActorSystem actors, NodeEvents events, TimeProvider time)
    {
        if (member is null) return broker?.Invoke() ?? new NoFleet();
        if (broker is not null)
        {
            events.Log.Write(LogSeverity.Warn, "cluster",
                "this node has joined a cluster of writers and no longer uses the broker: remove the broker from its "
                + "settings; other nodes must deliver the broker's backlog");
        }

#if !NATIVE
        if (member.IsWriter) return new WriterFleet(member, settings, actors, events, time);
#endif
        var ledger = new LedgerReporter(spool, identity.MadeAt, time);
        return new HostFleet(member, settings, ledger, actors.Materializer(), events, time);
    }
}
