using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Exports the backlog, the problems and the missing nodes of the whole fleet, so that Prometheus needs to
/// scrape only the writers. They are computed when metrics are collected.</summary>
internal sealed class FleetGauges(MetricRegistry metrics)
{
    /// <summary>The most tenants of each endpoint with series of their own. Those with the oldest backlog come
    /// first.</summary>
    public const int TenantsMax = 200;

    public const int NamedNodesMax = 100;

    /// <summary>The label value of the series that sums what is beyond a limit.</summary>
    public const string Others = "(others)";

    private static readonly string[] LaneLabels = ["component_id", "endpoint", "tenant", "state"];

    private readonly MetricFamily _bytes = metrics.Gauge(
        "weir_fleet_backlog_bytes", "Compressed backlog of all running nodes.", LaneLabels);
    private readonly MetricFamily _age = metrics.Gauge(
        "weir_fleet_backlog_oldest_age_seconds", "Age of the oldest backlog on any running node.", LaneLabels);
    private readonly MetricFamily _problems = metrics.Gauge(
        "weir_fleet_problems", "The problems that weir status shows, by code.", "code", "severity");
    private readonly MetricFamily _missing = metrics.Gauge(
        "weir_fleet_missing_nodes", "Nodes that are missing, rejected, or stopped with undelivered data.",
        "node_name", "role");

    public static void Register(MetricRegistry metrics, Participation cluster, TimeProvider time)
    {
        var gauges = new FleetGauges(metrics);
        metrics.OnCollect(
            () => gauges.Collect(Roster.Read(cluster.Members), cluster.Pauses, cluster.Self.Id, time.GetUtcNow()));
    }

    public void Collect(Roster roster, LanePauses pauses, string self, DateTimeOffset now)
    {
        var facts = new ClusterFacts(roster, pauses, now);

        // A host names an endpoint opaquely until a writer has revealed it.
        var backlogs = facts.Lanes.Where(lane => !lane.Endpoint.StartsWith('@'))
            .GroupBy(lane => (lane.Destination, lane.Endpoint)).SelectMany(SumByTenant).ToList();
        Replace(_bytes, backlogs.Select(backlog => (backlog.Labels, backlog.Bytes)));
        Replace(_age, backlogs.Select(backlog => (backlog.Labels, backlog.AgeSeconds)));

        // Hosts can report any code, so only known ones become labels.
        Replace(_problems,
            from problem in ClusterOverview.Of(self, facts).AllProblems
            let code = FaultCatalogue.Find(problem.Code) is null ? Others : problem.Code
            group problem by (code, Severity: problem.Level == ProblemLevel.Error ? "critical" : "warning") into same
            select ((string[])[same.Key.code, same.Key.Severity], (double)same.Count()));

        Replace(_missing,
            from node in ListMissing(roster).Index()
            let name = node.Index < NamedNodesMax ? node.Item.Name : Others
            group node by (name, Role: node.Item.IsWriter ? "writer" : "host") into same
            select ((string[])[same.Key.name, same.Key.Role], (double)same.Count()));
    }

    /// <summary>Lists writers first, so that they keep their names when many hosts are missing.</summary>
    private static IEnumerable<(string Name, bool IsWriter)> ListMissing(Roster roster) => roster.Listed
        .Where(node => !node.IsLive && !node.IsRetired)
        .Where(node => node.IsProblem || node.Condition == MemberCondition.Gone)
        .Select(node => (node.State.Name, node.IsWriter))
        .OrderByDescending(node => node.IsWriter).ThenBy(node => node.Name, StringComparer.Ordinal);

    private static IEnumerable<Backlog> SumByTenant(IGrouping<(string Destination, string Endpoint), LaneView> lanes)
    {
        var named = lanes.OrderByDescending(lane => lane.LagSeconds).ThenBy(lane => lane.Tenant, StringComparer.Ordinal)
            .Select(lane => lane.Tenant).Distinct().Take(TenantsMax).ToHashSet();
        return
            from lane in lanes
            group lane by (Tenant: named.Contains(lane.Tenant) ? lane.Tenant : Others, State: GetState(lane)) into same
            select new Backlog(
                [lanes.Key.Destination, lanes.Key.Endpoint, same.Key.Tenant, same.Key.State],
                same.Sum(lane => Math.Max(lane.BacklogBytes, 0.0)), same.Max(lane => lane.LagSeconds));
    }

    private static string GetState(LaneView lane) => lane.KnownState switch
    {
        _ when lane.IsPaused => "paused",
        LaneState.Orphaned => "orphaned",
        LaneState.Retrying or LaneState.Misconfigured when !lane.Key.IsSetAside => "failing",
        _ => "delivering",
    };

    private static void Replace(MetricFamily family, IEnumerable<(string[] Labels, double Value)> values)
    {
        var former = family.Series.ToHashSet();
        foreach (var (labels, value) in values)
        {
            var series = family.With(labels);
            series.Set(value);
            former.Remove(series);
        }

        foreach (var series in former) family.Remove([.. series.LabelValues]);
    }

    private sealed record Backlog(string[] Labels, double Bytes, double AgeSeconds);
}
