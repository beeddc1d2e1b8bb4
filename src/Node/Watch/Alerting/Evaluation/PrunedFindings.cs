using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Handles pruned containers for the alerts of one host check, in one round. A prune does not show whether the
/// service is still needed, so its node keeps reporting the failure for an hour. An alert that had fired before the
/// prune ends, and does not fire again. A failure that had no alert yet still gets one.</summary>
/// <param name="nodes">The live nodes that have sent a report, by id.</param>
internal sealed class PrunedFindings(
    AlertMemory memory, AlertTracker tracker, Dictionary<string, CheckedNode> nodes, HostCheckKind kind)
{
    private readonly List<AlertRecord> _ended =
        [.. memory.Snapshot.Resolved.Where(alert => alert.IsPruned && alert.Rule == kind.Rule)];

    public static bool IsAboutContainer(HostCheck? check) =>
        check is HostCheck.Down or HostCheck.Crashes or HostCheck.Health or HostCheck.Memory;

    /// <summary>Whether a prune has already ended the alert of this finding, on this node or another node on the same
    /// machine.</summary>
    public bool HasEnded(string key, string resource) =>
        _ended.Exists(alert => IsPruned(alert) && (alert.Key == key || (resource != "" && alert.Resource == resource)));

    /// <summary>Ends the alerts of pruned containers. Call this after <see cref="AlertTracker.Update"/>.</summary>
    /// <param name="before">The alerts at the start of the round, by key.</param>
    public void Update(Dictionary<string, AlertRecord> before)
    {
        if (!IsAboutContainer(kind.Check)) return;
        foreach (var alert in _ended.Where(alert => IsSettled(alert) && !IsPruned(alert)))
        {
            alert.IsPruned = false;
            memory.NoteChange();
        }

        var pruned = memory.Snapshot.Active.Values
            .Where(alert => alert.Rule == kind.Rule && !alert.IsPruned && IsPruned(alert)).ToList();
        foreach (var alert in pruned)
        {
            alert.IsPruned = true;
            if (before.ContainsKey(alert.Key)) End(alert);
        }
    }

    private void End(AlertRecord alert)
    {
        var summary = alert.Annotations.GetValueOrDefault("summary");
        alert.Annotations["summary"] = $"{summary} Its container was pruned, and the service still does not run.";
        alert.Annotations["remedy"] = "If the service is still needed, deploy it again.";
        alert.Annotations.Remove("note");
        alert.Commands.Clear();
        alert.AwayAt = 0;
        tracker.Remove(alert);
    }

    private bool IsSettled(AlertRecord alert) =>
        nodes.TryGetValue(alert.HostId, out var node) && !node.Report.Unsettled.Contains(HostCheck.Down);

    private bool IsPruned(AlertRecord alert) =>
        nodes.TryGetValue(alert.HostId, out var node) && node.Report.Readings.Any(reading =>
            reading is { IsPruned: true, Check: HostCheck.Down or HostCheck.Absent }
            && reading.Subject == alert.Labels.GetValueOrDefault("service")
            && reading.Project == alert.Labels.GetValueOrDefault("project", ""));
}
