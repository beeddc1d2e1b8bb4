using System.Text.Json;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>The fields that the watcher keeps of a Deployment, ReplicaSet, StatefulSet, DaemonSet, Job or CronJob.
/// Times are milliseconds since the epoch, and 0 for never.</summary>
internal sealed record ControllerFacts(ObjectKey Key, string Uid, ObjectKey? Owner, PodTemplate Template)
{
    public long CreatedAt { get; private init; }

    public int Generation { get; private init; }

    /// <summary>The status is that of the current generation.</summary>
    public bool IsObserved { get; private init; }

    /// <summary>A paused Deployment, or a suspended Job or CronJob.</summary>
    public bool IsPaused { get; private init; }

    public bool IsDeleted { get; private init; }

    public int Wanted { get; private init; }

    /// <summary>The number of pods that exist.</summary>
    public int Existing { get; private init; }

    public int Available { get; private init; }

    /// <summary>The number of pods that have the current template.</summary>
    public int Updated { get; private init; }

    /// <summary>All pods that the update strategy replaces have the current template.</summary>
    public bool IsRolledOut { get; private init; }

    /// <summary>The revision of the current template, as found on its pods or, for a Deployment, on their
    /// ReplicaSet.</summary>
    public string Revision { get; private init; } = "";

    /// <summary>A rollback has used this ReplicaSet again, so its creation is not the time of its rollout.</summary>
    public bool IsReused { get; private init; }

    /// <summary>When a Job has failed, or a rollout has passed its deadline.</summary>
    public long FailedAt { get; private init; }

    /// <summary>Why a Job has failed, or why a Deployment or ReplicaSet cannot create pods.</summary>
    public string Message { get; private init; } = "";

    /// <summary>When a Job succeeded, or when a CronJob's latest successful run did.</summary>
    public long SucceededAt { get; private init; }

    /// <summary>When a CronJob's latest run was scheduled.</summary>
    public long ScheduledAt { get; private init; }

    /// <summary>The revision of a ReplicaSet of Argo Rollouts; otherwise 0.</summary>
    public int RolloutRevision { get; private init; }

    public bool HasStandbys { get; private init; }

    /// <summary>A Job that has not ended, and that should have a pod in this cluster.</summary>
    public bool IsActiveJob { get; private init; }

    /// <summary>A pod of this Job has failed. The pod may be gone.</summary>
    public bool HasFailedAttempt { get; private init; }

    /// <summary>A CronJob that deletes an unfinished Job when the next is due.</summary>
    public bool ReplacesRuns { get; private init; }

    public static ControllerFacts Read(ObjectKey key, JsonElement json)
    {
        var metadata = json.Find("metadata");
        var annotations = metadata.Find("annotations");
        var spec = json.Find("spec");
        var status = json.Find("status");
        var template = (key.Kind == Kinds.CronJob ? spec.Find("jobTemplate").Find("spec") : spec).Find("template");
        var uid = metadata.ReadText("uid");
        var common = new ControllerFacts(key, uid, key.ReadOwner(metadata), PodTemplate.Read(template))
        {
            CreatedAt = metadata.ReadTime("creationTimestamp"),
            Generation = metadata.ReadNumber("generation"),
            IsObserved = status.ReadNumber("observedGeneration") >= metadata.ReadNumber("generation"),
            IsPaused = spec.IsTrue("paused") || spec.IsTrue("suspend"),
            IsDeleted = metadata.ReadTime("deletionTimestamp") > 0,
            Wanted = spec.ReadNumber("replicas"),
            Existing = status.ReadNumber("replicas"),
            Available = status.ReadNumber("availableReplicas"),
            Updated = status.ReadNumber("updatedReplicas"),
            Revision = annotations.ReadText("deployment.kubernetes.io/revision"),
            IsReused = annotations.ReadText("deployment.kubernetes.io/revision-history").Length > 0,
            RolloutRevision = int.TryParse(annotations.ReadText("rollout.argoproj.io/revision"), out var own) ? own : 0,
            HasStandbys = metadata.HasStandbys(),
            Message = status.FindCondition("ReplicaFailure", isTrue: true).ReadMessage(),
        };
        return key.Kind switch
        {
            Kinds.Deployment => common.AddDeployment(status),
            Kinds.StatefulSet => common.AddStrategy(spec) with { Revision = status.ReadText("updateRevision") },
            Kinds.DaemonSet => common.AddDaemonSet(annotations, status).AddStrategy(spec),
            Kinds.Job or Kinds.CronJob => common.AddRuns(spec, status),
            _ => common with { IsRolledOut = true },
        };
    }

    private ControllerFacts AddDeployment(JsonElement status)
    {
        var stalled = status.FindCondition("Progressing", isTrue: false);
        var isOverdue = stalled.ReadText("reason") == "ProgressDeadlineExceeded";
        return this with
        {
            IsRolledOut = Updated >= Wanted && Existing <= Updated,
            FailedAt = isOverdue ? ReadTimeOf(stalled) : 0,
        };
    }

    private ControllerFacts AddDaemonSet(JsonElement annotations, JsonElement status) => this with
    {
        Wanted = status.ReadNumber("desiredNumberScheduled"),
        Existing = status.ReadNumber("currentNumberScheduled"),
        Available = status.ReadNumber("numberAvailable"),
        Updated = status.ReadNumber("updatedNumberScheduled"),
        Revision = annotations.ReadText("deprecated.daemonset.template.generation"),
    };

    private ControllerFacts AddStrategy(JsonElement spec)
    {
        var strategy = spec.Find("updateStrategy");
        var partition = strategy.Find("rollingUpdate").ReadNumber("partition");
        return this with { IsRolledOut = strategy.ReadText("type") == "OnDelete" || Updated >= Wanted - partition };
    }

    private ControllerFacts AddRuns(JsonElement spec, JsonElement status)
    {
        var failed = status.FindCondition("Failed", isTrue: true);
        var complete = status.FindCondition("Complete", isTrue: true);
        var isHeld = IsPaused
            || (spec.Find("parallelism").ValueKind == JsonValueKind.Number && spec.ReadNumber("parallelism") == 0);
        // MultiKueue runs the pods of a Job in another cluster.
        var isLocal = spec.ReadText("managedBy") is "" or "kubernetes.io/job-controller";
        return this with
        {
            IsObserved = true,
            IsRolledOut = true,
            FailedAt = ReadTimeOf(failed),
            Message = $"{failed.ReadText("reason")}: {failed.ReadMessage()}".Trim(':', ' '),
            SucceededAt = Math.Max(ReadTimeOf(complete), status.ReadTime("lastSuccessfulTime")),
            ScheduledAt = status.ReadTime("lastScheduleTime"),
            IsActiveJob = Key.Kind == Kinds.Job && !failed.IsObject() && !complete.IsObject() && !isHeld && isLocal,
            HasFailedAttempt = status.ReadNumber("failed") > 0,
            ReplacesRuns = spec.ReadText("concurrencyPolicy") == "Replace",
        };
    }

    /// <summary>Returns the time of a condition's last transition, or 0 if the condition is missing. That time is
    /// optional, so it defaults to the object's creation time.</summary>
    private long ReadTimeOf(JsonElement condition)
    {
        if (!condition.IsObject()) return 0;
        var at = condition.ReadTransition();
        return at > 0 ? at : CreatedAt;
    }
}
