using Weir.Node.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>Converts the snapshots and reports of earlier releases to the current form when they are read.</summary>
internal static class OlderAlerting
{
    public static void Upgrade(AlertSnapshot snapshot, long now)
    {
        // Release 0.4.0 recorded neither since when a node was missing, nor what it had matched.
        foreach (var node in snapshot.Nodes.Values.Where(node => node.StatusSince == 0))
        {
            if (node.Status != CountStatus.Current) node.Matched.Add(NodeRoster.Everything);
            node.StatusSince = now;
        }

        // Before 0.10.0, an event named its service only in a label.
        foreach (var alert in snapshot.Events.Where(alert => alert.ShownName.Length == 0))
            alert.ShownName = alert.Labels.GetValueOrDefault(RuleLabels.Service, "");

        // Before 0.12.0, alerts that left a full history were not recorded as closed. Mark the time before its oldest
        // alert as forgotten.
        if (snapshot.ClosedSavedAt != snapshot.SavedAt && snapshot.Resolved.Count >= AlertLimits.HistoryMax)
        {
            var oldest = snapshot.Resolved[^AlertLimits.HistoryMax];
            snapshot.ForgottenUntil = Math.Max(snapshot.ForgottenUntil, oldest.ResolvedAt);
        }

        snapshot.ClosedSavedAt = snapshot.SavedAt;
    }

    /// <summary>Converts a report from a node of 0.4.0, which has no clock and names no streams. All lines of a series
    /// count as one stream.</summary>
    public static void Upgrade(CountReport report)
    {
        if (report.ClockMs > 0) return;
        foreach (var series in report.Series)
        {
            series.Streams.Clear();
            series.Streams.Add([0, 0]);
        }
    }

    /// <summary>Whether the node's state shows blocked or lagging sources. A node of 0.4.0 omits this from its count
    /// reports.</summary>
    public static bool ShowsBlockedSources(NodeState state) => state.Lanes.Any(lane => lane.BlockedSources.Count > 0)
        || state.Faults.Select(fault => fault.Code)
            .Any(code => code == ComponentFaults.Blocked.Code || code == ComponentFaults.Lagging.Code);
}
