using System.Text.Json;
using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

internal enum PodPhase : byte { Pending, Running, Succeeded, Failed, Terminating }

/// <summary>The fields that the watcher keeps of a pod. They never include its environment, commands or annotations.
/// Times are milliseconds since the epoch.</summary>
internal sealed record PodFacts(ObjectKey Key, string Uid, ObjectKey? Owner, PodPhase Phase)
{
    /// <summary>The kubelet first reports a pod as not ready within this time after the pod's start. A later transition
    /// shows that the pod was ready in between.</summary>
    private const long FirstStatusMsMax = 3000;

    private const int DefaultGraceSeconds = 30;

    private static readonly string[] RevisionLabels =
        ["pod-template-generation", "pod-template-hash", "controller-revision-hash"];

    private static readonly string[] AppLabels = ["app.kubernetes.io/name", "app"];

    /// <summary>The node where the pod runs or, for a pod of a DaemonSet, where it is meant to run.</summary>
    public string Node { get; private init; } = "";

    public string Image { get; private init; } = "";

    /// <summary>The service name that Helm charts give the pod's lines: its application label, or else its first
    /// container's name.</summary>
    public string App { get; private init; } = "";

    /// <summary>The controller's label that identifies the template from which the pod was created.</summary>
    public string Revision { get; private init; } = "";

    /// <summary>The pod's restart policy is Always. Otherwise it runs to completion.</summary>
    public bool IsServer { get; private init; }

    public long CreatedAt { get; private init; }

    public long InitializedAt { get; private init; }

    public bool IsReady { get; private init; }

    /// <summary>When the pod's readiness last changed.</summary>
    public long ReadinessSince { get; private init; }

    public bool WasReady { get; private init; }

    public UnreadyClock Unready { get; private init; }

    /// <summary>When the pod will have been ready long enough to count as recovered; 0 unless it is live and
    /// ready.</summary>
    public long RecoveredAt => IsLive && IsReady ? ReadinessSince + Unready.RecoveryMs : 0;

    /// <summary>Since when the scheduler has found no node for the pod; otherwise 0.</summary>
    public long UnschedulableSince { get; private init; }

    /// <summary>Why the pod cannot be scheduled, or why it was evicted.</summary>
    public string Message { get; private init; } = "";

    /// <summary>When the kubelet evicted the pod; otherwise 0. A drain or a preemption deletes a pod instead.</summary>
    public long EvictedAt { get; private init; }

    /// <summary>When the grace period of the pod's deletion ends; 0 unless it is terminating.</summary>
    public long EndsAt { get; private init; }

    /// <summary>The first finalizer that keeps the pod from being removed; "" if there is none.</summary>
    public string Finalizer { get; private init; } = "";

    public long GraceMs { get; private init; }

    public bool MayBeStandby { get; private init; }

    /// <summary>All containers, including init containers and sidecars.</summary>
    public IReadOnlyList<ContainerFacts> Containers { get; private init; } = [];

    public bool IsLive => Phase is PodPhase.Pending or PodPhase.Running;

    public long LastExitAt => Containers.Max(container => container.LastExit?.At) ?? 0;

    /// <summary>Since when a pod that is not working has been unready. If an unready container completed its previous
    /// run normally, the time counts from its restart, so that the pause between the runs is left out.</summary>
    public long UnreadySince => Containers
        .Where(container => !container.IsReady && container.LastExit?.HasWorked == true)
        .Select(container => container.StartedAt).Append(IsReady ? ReadinessSince : Unready.Since).Max();

    /// <param name="before">The previous version of the pod, or an earlier pod with that name.</param>
    public static PodFacts Read(ObjectKey key, JsonElement json, PodFacts? before)
    {
        var metadata = json.Find("metadata");
        var spec = json.Find("spec");
        var status = json.Find("status");
        var uid = metadata.ReadText("uid");
        if (before?.Uid != uid) before = null;
        var createdAt = metadata.ReadTime("creationTimestamp");
        var startedAt = status.ReadTime("startTime");
        var phase = status.ReadText("phase");
        var isKnownPhase = phase is "" or "Pending" or "Running" or "Succeeded" or "Failed";
        var ready = isKnownPhase ? status.FindCondition("Ready", isTrue: true) : default;
        var changedAt = (ready.IsObject() ? ready : status.FindCondition("Ready", isTrue: false)).ReadTransition();
        var unscheduled = status.FindCondition("PodScheduled", isTrue: false);
        var isUnschedulable = unscheduled.ReadText("reason") == "Unschedulable";
        var first = spec.ListItems("containers").FirstOrDefault();
        var pod = new PodFacts(key, uid, key.ReadOwner(metadata), ReadPhase(metadata, status))
        {
            Node = ReadNode(spec),
            Image = first.ReadText("image"),
            App = FindLabel(metadata, AppLabels) ?? first.ReadText("name"),
            Revision = FindLabel(metadata, RevisionLabels) ?? "",
            IsServer = spec.ReadText("restartPolicy") is "" or "Always",
            CreatedAt = createdAt,
            InitializedAt = status.FindCondition("Initialized", isTrue: true).ReadTransition(),
            IsReady = ready.IsObject(),
            ReadinessSince = FindFirst(changedAt, startedAt, createdAt),
            // A watcher that sees an unready pod for the first time infers that it has been ready if its readiness
            // changed well after its start.
            WasReady = ready.IsObject() || before?.WasReady == true
                || (startedAt > 0 && changedAt - startedAt > FirstStatusMsMax),
            UnschedulableSince = isUnschedulable ? FindFirst(unscheduled.ReadTransition(), createdAt) : 0,
            Message = (unscheduled.IsObject() ? unscheduled : status).ReadMessage(),
            EndsAt = metadata.ReadTime("deletionTimestamp"),
            Finalizer = metadata.ListItems("finalizers").FirstOrDefault().AsText(),
            GraceMs = Math.Max(spec.ReadNumber("terminationGracePeriodSeconds"), DefaultGraceSeconds)
                * TimeSpan.MillisecondsPerSecond,
            MayBeStandby = metadata.HasStandbys(),
        };
        if (phase == "Failed" && status.ReadText("reason") == "Evicted")
        {
            var evictedAt = status.FindCondition("DisruptionTarget", isTrue: true).ReadTransition();
            pod = pod with { EvictedAt = Math.Max(createdAt, FindFirst(evictedAt, pod.ReadinessSince)) };
        }

        return pod with
        {
            Containers = [.. pod.ReadContainers(json, before)], Unready = UnreadyClock.Follow(before, pod),
        };
    }

    /// <summary>Whether the pod is unready only because containers have completed their work normally, and wait for the
    /// kubelet to restart them. This is tolerated for 15 minutes after the last exit.</summary>
    public bool IsResting(long now) => Containers.Any(container => !container.IsReady)
        && Containers.All(container => container.IsReady
            || (container.AwaitsRestart && container.LastExit?.HasWorked == true))
        && !ServiceJudge.IsLasting(LastExitAt, now);

    public bool IsWorking(long now) => IsReady || IsResting(now);

    /// <param name="warnings">All warnings about this pod.</param>
    public PodFacts AddProbeKills(List<WarningFacts> warnings) =>
        this with { Containers = [.. Containers.Select(new ProbeKills(warnings, GraceMs).AddTo)] };

    public bool HasCrashedSince(long time) => Containers.Any(container => container.HasCrashedSince(time));

    private static long FindFirst(params long[] times) => Array.Find(times, time => time > 0);

    private static string? FindLabel(JsonElement metadata, string[] names) =>
        names.Select(name => metadata.Find("labels").ReadText(name)).FirstOrDefault(value => value.Length > 0);

    private static PodPhase ReadPhase(JsonElement metadata, JsonElement status) => status.ReadText("phase") switch
    {
        _ when metadata.ReadTime("deletionTimestamp") > 0 => PodPhase.Terminating,
        "Succeeded" => PodPhase.Succeeded,
        "Failed" => PodPhase.Failed,
        "Running" or "Unknown" => PodPhase.Running,
        _ => PodPhase.Pending,
    };

    private static string ReadNode(JsonElement spec)
    {
        var node = spec.ReadText("nodeName");
        if (node.Length > 0) return node;
        return spec.Find("affinity").Find("nodeAffinity").Find("requiredDuringSchedulingIgnoredDuringExecution")
            .ListItems("nodeSelectorTerms").FirstOrDefault().ListItems("matchFields").FirstOrDefault()
            .ListItems("values").FirstOrDefault().AsText();
    }

    private IEnumerable<ContainerFacts> ReadContainers(JsonElement json, PodFacts? before)
    {
        var main = json.Find("status").ListItems("containerStatuses");
        var isOver = !IsLive || (!IsServer && main.Count > 0
            && main.TrueForAll(status => status.Find("state").Find("terminated").IsObject()));
        // A disruption is, for example, a preemption or the shutdown of the pod's node.
        var isDisrupted = !IsLive && json.Find("status").FindCondition("DisruptionTarget", isTrue: true).IsObject();
        var readyUntil = WasReady ? ReadinessSince : 0;
        var place = new ExitContext(IsServer, isDisrupted && EvictedAt == 0, IsReady ? long.MaxValue : readyUntil);
        foreach (var status in json.Find("status").ListItems("initContainerStatuses"))
        {
            var isSidecar = json.Find("spec").ListItems("initContainers").Exists(spec =>
                spec.ReadText("name") == status.ReadText("name") && spec.ReadText("restartPolicy") == "Always");
            // The kubelet stops the sidecars of a Job when its work is done.
            var own = isSidecar ? place with { IsBeingStopped = isOver } : place with { IsServer = false };
            yield return ContainerFacts.Read(status, own, FindBefore(status)) with { IsSidecar = isSidecar };
        }

        foreach (var status in main)
        {
            // In a pod with several containers that has been ready, assume that each run of a container without a
            // readiness probe was ready. The pod's own readiness cannot show that, because the pod is unready whenever
            // any container is between runs.
            var isTakenAsReady = WasReady && main.Count > 1 && !json.Find("spec").ListItems("containers").Exists(spec =>
                spec.ReadText("name") == status.ReadText("name") && spec.Find("readinessProbe").IsObject());
            var own = isTakenAsReady ? place with { ReadyUntil = long.MaxValue } : place;
            yield return ContainerFacts.Read(status, own, FindBefore(status));
        }

        ContainerFacts? FindBefore(JsonElement status) =>
            before?.Containers.FirstOrDefault(container => container.Name == status.ReadText("name"));
    }
}
