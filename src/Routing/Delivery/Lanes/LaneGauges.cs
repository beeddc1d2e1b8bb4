using System.Globalization;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Exports gauges for a node's own lanes, or for the lanes in the shards that it owns. They are computed when
/// metrics are collected.</summary>
internal sealed class LaneGauges(MetricRegistry metrics, Func<IReadOnlyList<LaneStatus>> lanes)
{
    private static readonly string[] Labels = ["component_id", "endpoint", "tenant", "partition"];

    private readonly (MetricFamily Family, Func<IReadOnlyList<LaneStatus>, double> Read)[] _gauges =
    [
        (metrics.Gauge("weir_lane_backlog_fragments", "Fragments in the backlog, including those in flight.", Labels),
            parts => parts.Sum(part => part.BacklogFragments)),
        (metrics.Gauge("weir_lane_backlog_bytes", "Compressed bytes in the backlog.", Labels),
            parts => parts.Sum(part => part.BacklogBytes)),
        (metrics.Gauge("weir_lane_oldest_age_seconds", "Age of the oldest fragment in the backlog.", Labels),
            parts => parts.Max(part => part.OldestAge).TotalSeconds),
        (metrics.Gauge("weir_lane_in_flight_fragments", "Fragments in the current push.", Labels),
            parts => parts.Sum(part => part.InFlightFragments)),
        (metrics.Gauge("weir_lane_state",
            "0 idle, 1 sending, 2 throttled, 3 retrying, 4 misconfigured, 5 orphaned, 6 paused, 7 draining.", Labels),
            parts => parts.Max(part => (int)part.State)),
        (metrics.Gauge("weir_lane_refused_entries",
            $"Entries that the endpoint permanently rejected in the last {LaneStatus.Lately.TotalMinutes:0} minutes.",
            Labels),
            parts => parts.Sum(part => part.RefusedLately)),
        (metrics.Gauge("weir_lane_lookups_refused",
            "1 while the endpoint rejects queries, so that pushes are not looked up.", Labels),
            parts => parts.Any(part => part.LookupsOffFor > TimeSpan.Zero) ? 1 : 0),
    ];

    private readonly Metric _orphaned = metrics.Gauge(
        "weir_lane_orphaned_fragments", "Fragments for endpoints that are not configured.").With();

    private readonly RemoteWriteGauges _remoteWrite = new(metrics);
    private HashSet<LaneKey> _shown = [];
    private long _orphans;

    public static IDisposable Register(MetricRegistry metrics, Func<IReadOnlyList<LaneStatus>> lanes) =>
        metrics.OnCollect(new LaneGauges(metrics, lanes).Collect);

    private void Collect()
    {
        var all = lanes();
        _remoteWrite.Collect(all);
        var shown = new HashSet<LaneKey>();
        // Group the statuses by lane, because a writer has one for each shard that carries the lane.
        foreach (var parts in all.GroupBy(status => status.Lane))
        {
            shown.Add(parts.Key);
            IReadOnlyList<LaneStatus> ofLane = [.. parts];
            foreach (var (family, read) in _gauges) family.With(Values(parts.Key)).Set(read(ofLane));
        }

        foreach (var gone in _shown.Except(shown))
            foreach (var (family, _) in _gauges) family.Remove(Values(gone));
        _shown = shown;
        var orphans = all.Where(status => status.State == LaneState.Orphaned).Sum(status => status.BacklogFragments);
        _orphaned.Add(orphans - _orphans);
        _orphans = orphans;
    }

    private static string[] Values(LaneKey lane) =>
        [lane.Destination, lane.ShownEndpoint, lane.Tenant, lane.Partition.ToString(CultureInfo.InvariantCulture)];
}
