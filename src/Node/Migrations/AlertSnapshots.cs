using Weir.Protocol.Cluster;

namespace Weir.Node.Migrations;

/// <summary>Fills in the fields that the alert state of releases 0.4.0 to 0.11.0 lacks. It runs when the file is
/// loaded, and changes nothing once the result has been saved.</summary>
/// <seealso href="docs/formats/alerts.md"/>
internal static class AlertSnapshots
{
    /// <summary>The entry of <c>CountingNode.matched</c> that stands for all counters.</summary>
    private const string AllCounters = "*";

    private const string ServiceLabel = "service";

    /// <summary>The number of resolved alerts that those releases kept.</summary>
    private const int HistoryMax = 200;

    /// <param name="now">The current time, in Unix milliseconds.</param>
    public static void Upgrade(AlertSnapshot snapshot, long now)
    {
        // The snapshot can lack the time since when a node is missing, and what the node had matched.
        foreach (var node in snapshot.Nodes.Values.Where(node => node.StatusSince == 0))
        {
            if (node.Status != CountStatus.Current) node.Matched.Add(AllCounters);
            node.StatusSince = now;
        }

        // An event can name its service only in a label.
        foreach (var alert in snapshot.Events.Where(alert => alert.ShownName.Length == 0))
            alert.ShownName = alert.Labels.GetValueOrDefault(ServiceLabel, "");

        // If the snapshot has no current list of closed incidents, alerts may have left a full history without a
        // record. Mark the time before its oldest alert as forgotten.
        if (snapshot.ClosedSavedAt != snapshot.SavedAt && snapshot.Resolved.Count >= HistoryMax)
        {
            var oldest = snapshot.Resolved[^HistoryMax];
            snapshot.ForgottenUntil = Math.Max(snapshot.ForgottenUntil, oldest.ResolvedAt);
        }

        snapshot.ClosedSavedAt = snapshot.SavedAt;
    }
}
