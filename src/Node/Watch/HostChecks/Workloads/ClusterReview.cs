using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>Which objects of a namespace are up to date.</summary>
[Flags]
internal enum Coverage : byte { None = 0, Pods = 1, Apps = 2, Batch = 4, All = Pods | Apps | Batch }

/// <summary>Applies the rules to all workloads of a cluster, and turns their troubles into readings. It does no I/O,
/// and its owner locks it. Times are milliseconds since the epoch.</summary>
/// <param name="startedAt">When the node started. Jobs that failed earlier are listed, but not announced.</param>
internal sealed class ClusterReview(ClusterTable table, long startedAt)
{
    /// <summary>The limit on findings that a report lists individually as still open, which take 20 kB. Beyond it, the
    /// report keeps all findings open.</summary>
    private const int HeldMax = 5000;

    private readonly List<string> _removed = [];

    /// <summary>The states of the workloads in the namespaces whose pods are up to date.</summary>
    public List<WorkloadState> States { get; private set; } = [];

    /// <summary>The report, without the cluster's id. The caller must not modify it.</summary>
    public ClusterReport Report { get; private set; } = new();

    /// <summary>When the next trouble becomes a finding, or a recovery can end one; otherwise null.</summary>
    public DateTimeOffset? NextAlertAt { get; private set; }

    /// <inheritdoc cref="Update"/>
    public static Coverage FindCoverage(Dictionary<string, Coverage> coverage, string space) =>
        coverage.GetValueOrDefault("") | coverage.GetValueOrDefault(space);

    /// <param name="coverage">The coverage by namespace. The key "" applies to all namespaces.</param>
    public void Update(Dictionary<string, Coverage> coverage, long now)
    {
        var workloads = table.GroupWorkloads();
        NoteRemovals(workloads);
        States = [];
        Report = new ClusterReport { Removed = { _removed } };
        var outages = new List<Outage>();
        foreach (var workload in workloads)
        {
            var covered = FindCoverage(coverage, workload.Key.Namespace);
            var isCurrent = covered.HasFlag(Coverage.Pods | (workload.IsBatch ? Coverage.Batch : Coverage.Apps));
            workload.History.Review(workload, isCurrent, now);
            if (!covered.HasFlag(Coverage.Pods)) continue;
            var state = new WorkloadRules(workload, now).Decide();
            var shown = state.Troubles.Where(trouble => trouble.IsShown(now)).ToList();
            workload.History.NoteTroubles(shown.Select(trouble => trouble.Condition));
            state = state with { IsInherited = shown.Count > 0 && !shown.Exists(IsAnnounced) };
            var isInDoubt = !isCurrent && ServiceJudge.Judge(state.Condition).Trouble == ServiceTrouble.None;
            if (isInDoubt)
                state = state with { Condition = ServiceCondition.Unknown, Cause = "its owner is unreadable" };
            States.Add(state);
            AddReadings(state, outages, now);
        }

        var recoveries = workloads.SelectMany(workload => workload.Pods, (_, pod) => pod.RecoveredAt);
        NextAlertAt = ServiceJudge.FindNext(
            outages.Select(ServiceJudge.GetAlertAt).Concat(recoveries), DateTimeOffset.FromUnixTimeMilliseconds(now));
        LimitReadings();
        foreach (var (space, covered) in coverage) HoldUncovered(space, covered);
        if (Report.Held.Count <= HeldMax) return;
        Report.Held.Clear();
        HoldUncovered("", Coverage.None);
    }

    private bool IsAnnounced(Trouble trouble) =>
        trouble.Condition != ServiceCondition.Failed || trouble.Since >= startedAt;

    private void NoteRemovals(List<Workload> workloads)
    {
        var existing = workloads.Select(workload => workload.Key.Service.Path).ToHashSet();
        _removed.AddRange(States.Where(state => state.Held.Count + state.Troubles.Count > 0)
            .Select(state => state.Workload.Key.Service.Path));
        _removed.RemoveAll(existing.Contains);
        _removed.RemoveRange(0, Math.Max(0, _removed.Count - HostCheckLimits.ReadingsMax));
    }

    private void AddReadings(WorkloadState state, List<Outage> outages, long now)
    {
        var service = state.Workload.Key.Service;
        var held = state.Held.ToHashSet();
        foreach (var trouble in state.Troubles.Where(trouble => trouble.IsOutage))
        {
            var outage = trouble.CreateOutage(service) with { IsAnnounced = IsAnnounced(trouble) };
            var reading = ServiceJudge.CreateReading(outage, now, isConnected: true);
            outages.Add(outage);
            held.Add(reading.Check);
            if (reading.IsUnknown) continue;
            if (reading.IsShortfall && state.Workload.History.MayBeRecovering(reading.Check, now)) continue;
            state.Workload.History.NoteFinding(reading.Check, now);
            Describe(reading, state.Workload, trouble, now);
            Report.Readings.Add(reading);
        }

        Report.Held.Add(held.Select(check => HeldFindings.Hash(check, service)));
    }

    private static void Describe(HostReading reading, Workload workload, Trouble trouble, long now)
    {
        var isAboutTermination = trouble.Pod?.Phase == PodPhase.Terminating && trouble.Container is null;
        reading.Workload = new WorkloadDetails
        {
            Resource = workload.Key.Resource,
            Pod = trouble.Pod?.Key.Name ?? "",
            Node = trouble.Pod?.Node ?? "",
            WantedReplicas = workload.CountWanted(),
            // Do not count recently crashed pods. Without a readiness probe, they are briefly ready, which must not
            // change the severity.
            ReadyReplicas = workload.Pods.Count(pod =>
                pod.IsLive && pod.IsReady && !pod.HasCrashedSince(now - CrashLoop.RecentMs)),
            IsOutOfMemory = trouble.Container?.LastExit?.IsOutOfMemory == true,
            KeepsBrokenPod = workload.Key.Kind == Kinds.StatefulSet && trouble.Condition != ServiceCondition.NoneReady
                && !isAboutTermination,
        };
        reading.IsPruned = !isAboutTermination
            && !workload.Pods.Exists(pod => pod.Key == trouble.Pod?.Key && pod.Phase != PodPhase.Terminating);
        var rollout = workload.History.FindRolloutBefore(workload, trouble.Pod, trouble.Condition, trouble.Since);
        reading.Deploy = rollout?.Clone();
        reading.Deploy?.FirstPods.Clear();
    }

    /// <summary>Keeps the oldest readings of each check, up to the limit. For the dropped readings, findings that are
    /// already open stay open, and the list of services still shows every trouble.</summary>
    private void LimitReadings()
    {
        var kept = Report.Readings.DistinctBy(reading => (reading.Check, reading.Project, reading.Subject))
            .GroupBy(reading => reading.Check)
            .SelectMany(same => same.OrderBy(reading => reading.FirstAt).Take(HostCheckLimits.ReadingsMax)).ToList();
        Report.Readings.Clear();
        Report.Readings.Add(kept);
    }

    private void HoldUncovered(string space, Coverage covered)
    {
        List<HostCheck> checks = [];
        if (!covered.HasFlag(Coverage.Pods | Coverage.Batch)) checks.Add(HostCheck.JobFailed);
        if (!covered.HasFlag(Coverage.Pods | Coverage.Apps))
            checks.AddRange(HostCheck.WorkloadCrashes, HostCheck.WorkloadStuck, HostCheck.WorkloadDown);
        Report.Held.Add(checks.Select(check => HeldFindings.Hash(check, new ServiceKey(space, ""))));
    }
}
