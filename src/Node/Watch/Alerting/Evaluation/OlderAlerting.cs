using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Fills in the fields that a stored snapshot can lack, when it is read.</summary>
internal static class OlderAlerting
{
    public static void Upgrade(AlertSnapshot snapshot, long now)
    {
        // The snapshot can lack the time since when a node is missing, and what the node had matched.
        foreach (var node in snapshot.Nodes.Values.Where(node => node.StatusSince == 0))
        {
            if (node.Status != CountStatus.Current) node.Matched.Add(NodeRoster.Everything);
            node.StatusSince = now;
        }

        // An event can name its service only in a label.
        foreach (var alert in snapshot.Events.Where(alert => alert.ShownName.Length == 0))
            alert.ShownName = alert.Labels.GetValueOrDefault(RuleLabels.Service, "");

        // If the snapshot has no current list of closed incidents, alerts may have left a full history without a
        // record. Mark the time before its oldest alert as forgotten.
        if (snapshot.ClosedSavedAt != snapshot.SavedAt && snapshot.Resolved.Count >= AlertLimits.HistoryMax)
        {
            var oldest = snapshot.Resolved[^AlertLimits.HistoryMax];
            snapshot.ForgottenUntil = Math.Max(snapshot.ForgottenUntil, oldest.ResolvedAt);
        }

        snapshot.ClosedSavedAt = snapshot.SavedAt;
    }
}
