using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using WorkloadKey = Weir.Node.Watch.HostChecks.Model.ServiceKey;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Turns the reports about Kubernetes clusters into alerts, for one evaluation. An alert belongs to its
/// cluster, so it continues when another node begins to watch that cluster.</summary>
/// <param name="nodes">The live nodes that have sent a report.</param>
internal sealed class WorkloadAlerts(
    AlertMemory memory, AlertSettings settings, AlertTracker tracker, ICollection<CheckedNode> nodes, long now)
{
    /// <summary>How long findings are kept while no node watches their cluster.</summary>
    private const long AwayMsMax = TimeSpan.MillisecondsPerHour;

    private const string AwaitRecovery = "This is the last known crash loop. It resolves when new pods stay ready, or "
        + "10 minutes after the last crash.";

    private readonly List<ClusterReport> _reports = [.. nodes.SelectMany(node => node.Report.Clusters)];

    /// <inheritdoc cref="WorkloadFinding.HasCentralStore"/>
    public bool HasCentralStore { get; init; }

    public void Update(HostCheckKind kind)
    {
        var unconfirmed = tracker.Find(kind.Rule).ToDictionary(alert => alert.Key);
        var conditions = new List<Condition>();
        foreach (var finding in ListFindings(kind.Check).DistinctBy(finding => finding.Key))
        {
            unconfirmed.Remove(AlertTracker.GetKey(kind.Rule, "", finding.Key), out var alert);
            conditions.Add(finding.CreateCondition(alert));
            if (alert is null) continue;
            if (alert.Annotations.GetValueOrDefault("summary") != finding.Summary) memory.NoteChange();
            tracker.NoteAway(alert, isAway: false);
        }

        foreach (var alert in unconfirmed.Values)
        {
            // No reading confirms this alert, so its number of ready replicas is out of date, and the pod in its remedy
            // may be gone.
            alert.Annotations.Remove(WorkloadFinding.ReplicasAnnotation);
            if (kind.Check == HostCheck.WorkloadCrashes) alert.Annotations["remedy"] = AwaitRecovery;
            if (IsHeld(kind, alert)) continue;
            alert.IsRemoved = FindReports(alert).Exists(report => report.Removed.Contains(GetService(alert).Path));
            alert.Annotations.Remove("note");
            tracker.NoteAway(alert, isAway: false);
        }

        var policy = new AlertPolicy(
            kind.Rule, kind.Name, "", TimeSpan.Zero, TimeSpan.Zero, [WorkloadFinding.ClusterLabel])
        {
            IsHeld = alert => IsHeld(kind, alert),
        };
        tracker.Update(policy, conditions);
        foreach (var alert in unconfirmed.Values.Where(alert => alert is { HeldAt: > 0, ResolvedAt: 0 })) Review(alert);
    }

    private static WorkloadKey GetService(AlertRecord alert) => new(
        alert.Labels.GetValueOrDefault(WorkloadFinding.NamespaceLabel, ""),
        alert.Labels.GetValueOrDefault("service", ""));

    private IEnumerable<WorkloadFinding> ListFindings(HostCheck check) =>
        from node in nodes
        from cluster in node.Report.Clusters
        from reading in cluster.Readings
        where reading.Check == check && !reading.IsUnknown
        select new WorkloadFinding(node.Id, cluster.Id, reading)
        {
            KeepsExample = settings.Options.ExampleLines, HasCentralStore = HasCentralStore,
        };

    private List<ClusterReport> FindReports(AlertRecord alert)
    {
        var cluster = alert.Labels.GetValueOrDefault(WorkloadFinding.ClusterLabel, "");
        return _reports.FindAll(report => report.HasId && report.Id == cluster);
    }

    private bool IsHeld(HostCheckKind kind, AlertRecord alert)
    {
        var reports = FindReports(alert);
        return reports.Count == 0
            || reports.Exists(report => HeldFindings.Contains(report, kind.Check, GetService(alert)));
    }

    /// <summary>Annotates a held alert with the reason, and removes the alert if no node watches its cluster for too
    /// long.</summary>
    private void Review(AlertRecord alert)
    {
        // The cluster is not unwatched while a report lacks a cluster id. That node has not reached its API server yet,
        // and may watch this cluster.
        var isAway = FindReports(alert).Count == 0 && _reports.TrueForAll(report => report.HasId);
        alert.Annotations["note"] = isAway
            ? "No node is watching the cluster, so this is its last known state."
            : "This is the last known state: Weir cannot confirm a recovery yet.";
        tracker.NoteAway(alert, isAway);
        if (isAway && now - alert.AwayAt >= AwayMsMax) tracker.Remove(alert);
    }
}
