using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Read lag and unclean restarts per node. A writer also exports them for the hosts that have any, because a
/// host that keeps crashing cannot be scraped reliably.</summary>
internal static class MemberGauges
{
    public static void Register(MetricRegistry metrics, NodeSelf self, Members members)
    {
        var lag = metrics.Gauge("weir_node_read_lag_seconds",
            "The longest that unread data of one of the node's sources has waited.", "node_name");
        var lagging = metrics.Gauge("weir_node_lagging_sources",
            "Sources of the node that are at least a minute behind and are not catching up.", "node_name");
        var restarts = metrics.Gauge("weir_node_unclean_restarts",
            "Restarts after a crash or kill in the last ten minutes, since the last normal stop.", "node_name");
        metrics.Gauge("weir_node_info", "Always 1. Tells the name of the node that is scraped.", "node_name")
            .With(self.Name).Set(1);
        var isWriter = self.Roles.Contains(NodeSelf.Writer);
        HashSet<string> exported = [];
        metrics.OnCollect(() =>
        {
            var nodes = members.All.Where(IsExported).ToLookup(member => member.State.Name, member => member.State);
            foreach (var states in nodes)
            {
                lag.With(states.Key).Set(states.Max(state => state.ReadLagMs) / 1000.0);
                restarts.With(states.Key).Set(states.Max(state => state.UncleanRestarts));
                lagging.With(states.Key).Set(
                    states.Sum(state => state.Faults.Count(fault => fault.Code == ComponentFaults.Lagging.Code)));
            }

            foreach (var name in exported.Where(name => !nodes.Contains(name)))
                foreach (var family in new[] { lag, lagging, restarts }) family.Remove(name);
            exported = [.. nodes.Select(states => states.Key)];
        });

        bool IsExported(Member member) => member.Id == self.Id
            || (isWriter && member.IsLive && (member.State.ReadLagMs > 0 || member.State.UncleanRestarts > 0));
    }
}
