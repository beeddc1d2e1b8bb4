using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Registers a writer's gauges, for the lifetime of the node.</summary>
internal static class WriterGauges
{
    private static readonly HostStatus[] Counted =
        [HostStatus.Alive, HostStatus.Stopped, HostStatus.Missing, HostStatus.Rejected];

    public static void Register(
        MetricRegistry metrics, Intake intake, MessageRouter router, WriterCluster cluster, HostInventory inventory)
    {
        var hosts = metrics.Gauge("weir_fleet_hosts", "Hosts that report to this writer.").With();
        var members = metrics.Gauge("weir_fleet_members",
            "Writers in this writer's cluster, or 0 if it is not in one.").With();
        var held = metrics.Gauge("weir_fleet_offered_bytes",
            "Compressed bytes of the offers that this writer holds.").With();
        metrics.OnCollect(() =>
        {
            hosts.Set(router.HostCount);
            members.Set(cluster.Members.Count);
            held.Set(intake.Context.Budget.BytesHeld);
        });
        LaneGauges.Register(metrics, () => intake.Lanes);
        Register(metrics, inventory);
    }

    public static void Register(MetricRegistry metrics, TokenRegistry tokens, TimeProvider time)
    {
        var ends = metrics.Gauge("weir_fleet_token_expiry_timestamp_seconds",
            "When a named token expires. Exported until it is revoked, or for 7 days after its end.", "name", "role");
        var starts = metrics.Gauge(
            "weir_fleet_token_created_timestamp_seconds", "When a named token was created.", "name", "role");
        metrics.OnCollect(() =>
        {
            var watched = TokenExpiry.ListWatched(tokens, time.GetUtcNow())
                .ToDictionary(token => (token.Name, Role: TokenRegistry.GetRoleName(token.Role)));
            foreach (var labels in ends.Series.Select(series => series.LabelValues))
            {
                if (watched.ContainsKey((labels[0], labels[1]))) continue;
                ends.Remove(labels[0], labels[1]);
                starts.Remove(labels[0], labels[1]);
            }

            foreach (var ((name, role), token) in watched)
            {
                ends.With(name, role).Set(token.ExpiresAt);
                starts.With(name, role).Set(token.CreatedAt);
            }
        });
    }

    private static void Register(MetricRegistry metrics, HostInventory inventory)
    {
        var hosts = metrics.Gauge("weir_fleet_inventory_hosts", "Hosts of the whole fleet, by status.", "status");
        var stranded = metrics.Gauge(
            "weir_fleet_stranded_bytes", "Compressed backlog of stopped and missing hosts, at their last report.")
            .With();
        var strandedHosts = metrics.Gauge(
            "weir_fleet_stranded_hosts", "Stopped and missing hosts that left undelivered data behind.").With();
        metrics.OnCollect(() =>
        {
            // Count hosts that cannot start, or whose writer is unreachable, as missing, so that alerts fire.
            var current = inventory.Current.Select(host =>
                host.LostWriter is null && !host.CannotStart ? host : host with { Status = HostStatus.Missing })
                .ToList();
            foreach (var status in Counted)
                hosts.With(HostInventory.GetName(status)).Set(current.Count(host => host.Status == status));
            strandedHosts.Set(current.Count(host => host.IsProblem && host.HasUndeliveredData));
            stranded.Set(current.Where(host => host.IsProblem || host.Status == HostStatus.Rejected)
                .Sum(host => (double)host.BacklogBytes));
        });
    }
}
