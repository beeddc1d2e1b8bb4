using System.Text.Json;

namespace Weir.Node.HostChecks.Workloads.Facts;

internal enum PodPhase : byte { Pending, Running, Succeeded, Failed, Terminating }

/// <summary>What the watcher keeps of a pod. That never includes its environment, its commands or its annotations.
/// Times are milliseconds since the epoch.</summary>
internal sealed record PodFacts(ObjectKey Key, string Uid, ObjectKey? Owner, PodPhase Phase)
{
    /// <summary>The kubelet's first status of a pod has "not ready" within this time of the start.</summary>
    private const long FirstStatusMsMax = 3000;

    private static readonly string[] RevisionLabels =
        ["pod-template-generation", "pod-template-hash", "controller-revision-hash"];

    private static readonly string[] AppLabels = ["app.kubernetes.io/name", "app"];

    /// <summary>Where it runs or, for a pod of a DaemonSet, where it is meant to run.</summary>
    public string Node { get; private init; } = "";

    public string Image { get; private init; } = "";

    /// <summary>The name that charts give its lines: its application label, or else its first container.</summary>
    public string App { get; private init; } = "";

    /// <summary>Its controller's label for the template that it was made from.</summary>
    public string Revision { get; private init; } = "";

    /// <summary>Its restart policy is Always. Otherwise it runs to completion.</summary>
    public bool IsServer { get; private init; }

    public long CreatedAt { get; private init; }

    public long InitializedAt { get; private init; }

    public bool IsReady { get; private init; }

    /// <summary>Since when it has been ready, or not.</summary>
    public long ReadinessSince { get; private init; }

    public bool WasReady { get; private init; }

    /// <summary>0 unless the scheduler has found no node for it.</summary>
    public long UnschedulableSince { get; private init; }

    /// <summary>Why it cannot be scheduled, or why it was evicted.</summary>
    public string Message { get; private init; } = "";

    /// <summary>With init containers and sidecars.</summary>
    public IReadOnlyList<ContainerFacts> Containers { get; private init; } = [];

    public bool IsLive => Phase is PodPhase.Pending or PodPhase.Running;

    /// <summary>It is unready only because a worker has finished, and waits for its next start.</summary>
    public bool IsResting => WasReady && Containers.Any(container => !container.IsReady)
        && Containers.All(container => container.IsReady
            || container is { IsRunning: false, StartFailure: "", LastExit: { Code: 0, IsCrash: false } });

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
        var ready = status.FindCondition("Ready", isTrue: true);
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
            // A later transition to "not ready" shows a new watcher that the pod has been ready.
            WasReady = ready.IsObject() || before?.WasReady == true
                || (startedAt > 0 && changedAt - startedAt > FirstStatusMsMax),
            UnschedulableSince = isUnschedulable ? FindFirst(unscheduled.ReadTransition(), createdAt) : 0,
            Message = (isUnschedulable ? unscheduled : status).ReadMessage(),
        };
        return pod with { Containers = [.. ReadContainers(json, pod.IsServer, before)] };
    }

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

    private static IEnumerable<ContainerFacts> ReadContainers(JsonElement json, bool isServer, PodFacts? before)
    {
        foreach (var status in json.Find("status").ListItems("initContainerStatuses"))
        {
            var isSidecar = json.Find("spec").ListItems("initContainers").Exists(spec =>
                spec.ReadText("name") == status.ReadText("name") && spec.ReadText("restartPolicy") == "Always");
            yield return ContainerFacts.Read(status, isServer && isSidecar, FindBefore(status));
        }

        foreach (var status in json.Find("status").ListItems("containerStatuses"))
            yield return ContainerFacts.Read(status, isServer, FindBefore(status));

        ContainerFacts? FindBefore(JsonElement status) =>
            before?.Containers.FirstOrDefault(container => container.Name == status.ReadText("name"));
    }
}
