using System.Globalization;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Workloads;

/// <summary>Describes workloads, their pods and their events for the list of services. It is pure.</summary>
internal static class WorkloadInstances
{
    /// <returns>The workload itself, and then its pods.</returns>
    public static IEnumerable<InstancePart> Describe(WorkloadState state, long now)
    {
        var workload = state.Workload;
        var part = Create(workload, workload.Key.Resource);
        part.WorkloadKind = workload.Key.Kind;
        part.Image = workload.Controller?.Template.Image ?? workload.Pods.FirstOrDefault()?.Image ?? "";
        part.State = GetState(state);
        part.Condition = state.Condition;
        part.ConditionWord = ServiceJudge.Judge(state.Condition).Word;
        part.Cause = state.Cause;
        part.IsInherited = state.IsInherited;
        part.IsJudgedByName = workload.IsBatch;
        part.Aliases.Add(workload.Pods.Select(pod => pod.App).Distinct());
        if (!workload.IsBatch)
        {
            part.ReadyReplicas = workload.Pods.Count(pod => pod.IsLive && pod.IsReady);
            part.WantedReplicas = workload.CountWanted();
        }

        return workload.Pods.Select(pod => Describe(workload, pod, now)).Prepend(part);
    }

    public static IEnumerable<ServiceEvent> ListCrashes(Workload workload) =>
        workload.History.Crashes.Select(crash => new ServiceEvent
        {
            Kind = crash.Exit.IsOutOfMemory ? ServiceEventKind.OutOfMemory : ServiceEventKind.Crash,
            Project = workload.Key.Namespace, Service = workload.Key.Name, Instance = crash.Pod,
            // Kubernetes truncates the time to seconds. Use the end of that second, so that the crash is shown after
            // its last lines.
            At = crash.Exit.At + TimeSpan.MillisecondsPerSecond - 1,
            ExitCode = crash.Exit.Code.ToString(CultureInfo.InvariantCulture),
        });

    public static IEnumerable<ServiceEvent> ListWarnings(ClusterTable table) =>
        from warning in table.Warnings
        let workload = table.FindWorkload(warning)
        where workload is not null
        select new ServiceEvent
        {
            Kind = ServiceEventKind.Warning, Project = workload.Value.Namespace, Service = workload.Value.Name,
            Instance = warning.About.Name, At = warning.At, Reason = warning.Reason, Message = warning.Message,
            Count = warning.Count,
        };

    private static InstancePart Create(Workload workload, string name) => new()
    {
        Platform = PlatformKind.Kubernetes, Name = name, Project = workload.Key.Namespace, Owner = workload.Key.Name,
    };

    private static string GetState(WorkloadState state) => state.Condition switch
    {
        ServiceCondition.Stopped => "stopped",
        _ when state.Workload.Pods.Exists(pod => pod.Phase == PodPhase.Running) => "running",
        ServiceCondition.Failed or ServiceCondition.ExitedWithError => "failed",
        ServiceCondition.Finished or ServiceCondition.Created when state.Workload.Key.Kind == Kinds.CronJob =>
            "scheduled",
        ServiceCondition.Finished => "completed",
        _ => "pending",
    };

    private static InstancePart Describe(Workload workload, PodFacts pod, long now)
    {
        var trouble = PodTrouble.Find(pod, workload.Warnings, now);
        var part = Create(workload, pod.Key.Name);
        part.IsOptional = true;
        part.Node = pod.Node;
        part.Image = pod.Image;
        part.State = GetState(pod);
        part.Condition = trouble?.Condition ?? GetCondition(pod, now);
        part.Cause = trouble?.Cause ?? pod.Message;
        part.Restarts = pod.Containers.Sum(container => (long)container.Restarts);
        var startedAt = pod.Containers.Select(container => container.StartedAt).DefaultIfEmpty().Max();
        if (startedAt > 0) part.UptimeMs = Math.Max(0, now - startedAt);

        // The exit of an init container that has succeeded is not shown.
        var exit = pod.Containers.Where(container => container.Restarts > 0 || container.IsCrashed || !pod.IsLive)
            .Select(container => container.LastExit).MaxBy(exit => exit?.At);
        if (exit is null || pod.Phase == PodPhase.Terminating) return part;
        part.ExitCode = exit.Code.ToString(CultureInfo.InvariantCulture);
        part.ExitReason = exit switch
        {
            { IsOutOfMemory: true } => "out_of_memory",
            { IsCrash: true } => "crashed",
            { Code: 0 } => "finished",
            _ => "",
        };
        if (exit.At > 0) part.ExitAgeMs = Math.Max(0, now - exit.At);
        return part;
    }

    private static string GetState(PodFacts pod) => pod.Phase switch
    {
        PodPhase.Terminating => "terminating",
        PodPhase.Succeeded => "completed",
        PodPhase.Failed => "failed",
        _ when pod.Containers.Any(container => container.IsCrashed || container.IsBackingOff) => "restarting",
        PodPhase.Running => "running",
        _ => "pending",
    };

    private static ServiceCondition GetCondition(PodFacts pod, long now) => pod.Phase switch
    {
        PodPhase.Terminating => ServiceCondition.Stopped,
        PodPhase.Succeeded => ServiceCondition.Finished,
        PodPhase.Failed => ServiceCondition.ExitedWithError,
        _ when pod.IsWorking(now) => ServiceCondition.Up,
        _ when pod.WasReady && pod.IsServer => ServiceCondition.Unhealthy,
        _ => ServiceCondition.Starting,
    };
}
