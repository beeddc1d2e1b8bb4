using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;
using WorkloadKey = Weir.Node.Watch.HostChecks.Model.ServiceKey;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Describes one reading about a Kubernetes workload.</summary>
/// <param name="watcher">The id of the node that reported the reading.</param>
internal sealed class WorkloadFinding(string watcher, string cluster, HostReading reading)
{
    public const string NamespaceLabel = "namespace", ClusterLabel = "cluster_id";

    /// <summary>The annotation with the number of ready replicas. The number is kept out of the summary, because a
    /// resolution repeats the summary.</summary>
    public const string ReplicasAnnotation = "ready_replicas";

    /// <summary>The alert's link to the logs searches from this long before the alert began.</summary>
    private const long LeadMs = 5 * TimeSpan.MillisecondsPerMinute;

    private readonly WorkloadDetails _details = reading.Workload ?? new WorkloadDetails();
    private readonly WorkloadKey _service = new(Cut(reading.Project), Cut(reading.Subject));

    /// <summary><c>example_lines</c> is on.</summary>
    public bool KeepsExample { get; init; }

    /// <summary>A writer stores the lines of the hosts.</summary>
    public bool HasCentralStore { get; init; }

    /// <summary>Identifies the finding among those of the same check.</summary>
    public string Key => $"{Cut(cluster)}/{_service.Path}";

    public string Summary
    {
        get
        {
            var symptom = reading.Check switch
            {
                HostCheck.WorkloadCrashes => "is crashing",
                HostCheck.WorkloadStuck => "is stuck",
                HostCheck.WorkloadDown => "is down",
                _ => "has failed",
            };
            var rollout = FollowsRollout ? $" since it {Deploys.DescribeChange(reading.Deploy)}" : "";
            var cause = FaultText.Cut(reading.StartError, 2 * HostCheckLimits.TextLengthMax).TrimEnd('.');
            return $"{_service.Path} {symptom}{rollout}: {cause}.";
        }
    }

    private bool FollowsRollout => reading.Deploy is not null && Deploys.IsValid(reading.Deploy);

    private bool IsStored => HasCentralStore || reading.Trace?.IsStored == true;

    /// <summary>The command that searches a store for a failed Job's lines, because a CronJob deletes the pods of its
    /// earlier runs. Null for other findings, or without a store.</summary>
    private SuggestedCommand? SearchCommand =>
        reading.Check == HostCheck.JobFailed && IsStored && _details.Pod.Length > 0
            ? new SuggestedCommand("weir logs").With($"namespace={_service.Scope}", $"pod={Cut(_details.Pod)}") : null;

    private string Remedy
    {
        get
        {
            var kubectl = $"kubectl -n {Quote(_service.Scope)}";
            var resource = Quote(_details.Resource);
            var hasPod = _details.Pod.Length > 0 && !reading.IsPruned;
            var inspected = hasPod ? Quote($"pod/{_details.Pod}") : resource;
            // Omit --previous. During a back-off, the kubelet serves the last run's log without it, and often fails
            // with it.
            var remedy = hasPod && reading.Container.Length > 0
                ? $"Read its last lines with `{kubectl} logs {inspected} -c {Quote(reading.Container)} --tail 50`."
                : $"Read its state and events with `{kubectl} describe {inspected}`.";
            if (SearchCommand is not null) remedy += $" If the pod is gone, use {SearchCommand}.";
            if (_details.IsOutOfMemory) remedy += " Raise the container's memory limit, or reduce what it uses.";
            if (reading.Check == HostCheck.JobFailed)
                return $"{remedy} This ends when a later run succeeds, or when {resource} is deleted.";
            var canUndo = FollowsRollout && _details.WantedReplicas > 0;
            if (canUndo) remedy += $" To go back, run `{kubectl} rollout undo {resource}`.";
            if (!hasPod || !_details.KeepsBrokenPod) return remedy;
            return $"{remedy} If the pod stays after a fix or an undo, run `{kubectl} delete {inspected}`.";
        }
    }

    /// <param name="before">The finding's current alert, if any. Its severity never falls, so that a recovery causes
    /// only one message.</param>
    public Condition CreateCondition(AlertRecord? before)
    {
        var isCritical = (_details.WantedReplicas > 0 && _details.ReadyReplicas == 0)
            || (before is not null && AlertTracker.GetSeverity(before) == "critical");
        return new Condition(Key, alert =>
        {
            alert.Labels[AlertTracker.SeverityLabel] = isCritical ? "critical" : "warning";
            alert.Labels[ClusterLabel] = Cut(cluster);
            alert.Labels[NamespaceLabel] = _service.Scope;
            alert.Labels["service"] = _service.Name;
            alert.Annotations["summary"] = Summary;
            alert.Annotations["remedy"] = Remedy;
            if (SearchCommand is not null) alert.Commands.Add(SearchCommand.Line);
            if (_details.WantedReplicas > 0)
                alert.Annotations[ReplicasAnnotation] = $"{_details.ReadyReplicas} of {_details.WantedReplicas}";
        }) { Annotate = Annotate };
    }

    private static string Cut(string text) => FaultText.Cut(text, HostCheckLimits.TextLengthMax);

    private static string Quote(string text) => ShellWord.Quote(Cut(text));

    /// <summary>Adds the example error and the search filter. A node may no longer have the lines, so the alert keeps
    /// its error until a later failure replaces it.</summary>
    private void Annotate(AlertRecord alert)
    {
        alert.HostId = watcher;
        var error = reading.Trace?.Error ?? "";
        if (!KeepsExample || reading.FirstAt > alert.ExampleAt) alert.Example = "";
        if (KeepsExample && error.Length > 0)
        {
            alert.Example = FaultText.Cut(error, CountLimits.ExampleBytesMax);
            alert.ExampleAt = Math.Max(reading.FirstAt, reading.LastAt);
        }

        if (!IsStored) return;
        alert.Filter = PodNames.CreateFilter(_service.Scope, _service.Name);
        alert.WindowMs = LeadMs;
    }
}
