using System.Text.Json;
using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>The end of one run of a container. Its message is not kept, because it can quote the log.</summary>
/// <param name="Reason">The kubelet's reason, such as <c>OOMKilled</c>.</param>
internal sealed record ContainerExit(int Code, string Reason, long At, bool IsCrash)
{
    public long StartedAt { get; private init; }

    /// <summary>The pod was ready at some time during this run.</summary>
    public bool WasReady { get; init; }

    /// <summary>The kubelet's message about the probe that ended the run; "" if no probe did.</summary>
    public string FailedProbe { get; init; } = "";

    public long RunMs => At - StartedAt;

    /// <summary>Whether the run became ready and then exited with 0 without counting as a crash, as does a queue worker
    /// that exits after a batch of work.</summary>
    public bool HasWorked => Code == 0 && Reason == "Completed" && !IsCrash && WasReady;

    public bool IsOutOfMemory => Reason == "OOMKilled";

    /// <param name="isServer">The kubelet restarts the container after any exit.</param>
    /// <returns>Null unless the state is "terminated".</returns>
    public static ContainerExit? Read(JsonElement state, bool isServer)
    {
        var end = state.Find("terminated");
        if (!end.IsObject()) return null;
        var code = end.ReadNumber("exitCode");
        var reason = end.ReadText("reason");
        var at = end.ReadTime("finishedAt");
        var isCrash = reason switch
        {
            // The runtime has lost the container, as in a reboot, and the exit code is made up.
            "Unknown" or "ContainerStatusUnknown" => false,
            "OOMKilled" => true,
            _ => code != 0 || (isServer && at - end.ReadTime("startedAt") < CrashLoop.WorkMsMin),
        };
        return new ContainerExit(code, reason, at, isCrash) { StartedAt = end.ReadTime("startedAt") };
    }
}

/// <summary>The facts about a pod that determine what the exit of one of its containers means.</summary>
/// <param name="IsServer">The kubelet restarts the container after any exit.</param>
/// <param name="IsBeingStopped">The kubelet is stopping the container because its pod is ending.</param>
/// <param name="ReadyUntil">When the pod was last ready, in milliseconds since the epoch; 0 if it never was.</param>
internal readonly record struct ExitContext(bool IsServer, bool IsBeingStopped, long ReadyUntil);

/// <summary>The status of one container of a pod. Times are milliseconds since the epoch.</summary>
internal sealed record ContainerFacts(string Name, int Restarts, bool IsRunning, bool IsReady)
{
    private const int ExitsMax = 10;

    private static readonly string[] StartFailures =
    [
        "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "ImageInspectError",
        "RegistryUnavailable", "SignatureValidationFailed", "CreateContainerConfigError", "CreateContainerError",
    ];

    public long StartedAt { get; private init; }

    public bool IsBackingOff { get; private init; }

    /// <summary>Kubernetes' reason and message; "" unless the image or configuration keeps the container from
    /// starting.</summary>
    public string StartFailure { get; private init; } = "";

    /// <summary>Kubernetes' reason and message; "" unless the container is waiting.</summary>
    public string Waiting { get; private init; } = "";

    public bool IsSidecar { get; init; }

    /// <summary>The container has exited, and only the kubelet's delay keeps it from running again.</summary>
    public bool AwaitsRestart { get; private init; }

    /// <summary>The latest exits, oldest first. A pod's status has at most two, so earlier ones are remembered
    /// here.</summary>
    public IReadOnlyList<ContainerExit> Exits { get; private init; } = [];

    public ContainerExit? LastExit => Exits.Count > 0 ? Exits[^1] : null;

    public IReadOnlyList<ContainerExit> Crashes { get; private init; } = [];

    /// <summary>When the first observed crash of the latest series happened.</summary>
    public long CrashesBeganAt { get; private init; }

    public bool IsCrashed => !IsRunning && LastExit?.IsCrash == true;

    private bool WasLooping { get; init; }

    /// <param name="before">The previous status of the same container.</param>
    public static ContainerFacts Read(JsonElement status, ExitContext place, ContainerFacts? before)
    {
        var state = status.Find("state");
        var reason = state.Find("waiting").ReadText("reason");
        var waiting = $"{reason}: {state.Find("waiting").ReadMessage()}".TrimEnd(':', ' ');
        var exit = ContainerExit.Read(state, place.IsServer);
        if (place.IsBeingStopped && exit?.IsOutOfMemory == false) exit = null;
        var exits = before?.Exits ?? [];
        foreach (var end in new[] { ContainerExit.Read(status.Find("lastState"), place.IsServer), exit })
        {
            if (end is null || exits.Any(known => known.At == end.At)) continue;
            exits = [.. exits.TakeLast(ExitsMax - 1), end with { WasReady = place.ReadyUntil > end.StartedAt }];
        }

        var running = state.Find("running");
        var container = new ContainerFacts(
            status.ReadText("name"), status.ReadNumber("restartCount"), running.IsObject(), status.IsTrue("ready"))
        {
            StartedAt = running.ReadTime("startedAt"),
            IsBackingOff = reason == "CrashLoopBackOff",
            Waiting = waiting,
            StartFailure = StartFailures.Contains(reason) ? waiting : "",
            AwaitsRestart = exit is not null || reason is "CrashLoopBackOff" or "ContainerCreating",
        };
        return container.WithExits(exits, before);
    }

    /// <inheritdoc cref="Read"/>
    public ContainerFacts WithExits(IReadOnlyList<ContainerExit> exits, ContainerFacts? before)
    {
        var crashes = exits.Where(exit => exit.IsCrash && exit.At > 0).ToArray();
        var beganAt = before?.CrashesBeganAt ?? 0;
        var lastAt = before?.Crashes.Count > 0 ? before.Crashes[^1].At : 0;
        foreach (var crash in crashes)
        {
            if (crash.At - lastAt > CrashLoop.WindowMs) beganAt = crash.At;
            lastAt = Math.Max(lastAt, crash.At);
        }

        var isSameSeries = crashes.Length > 0 && before?.CrashesBeganAt == beganAt;
        return this with
        {
            Exits = exits, Crashes = crashes, CrashesBeganAt = beganAt,
            WasLooping = isSameSeries && (before!.WasLooping || before.IsLooping(lastAt)),
        };
    }

    public bool HasCrashedSince(long time) => Crashes.Count > 0 && Crashes[^1].At > time;

    /// <summary>Whether the container was seen in a crash loop, and has crashed within the window.</summary>
    public bool HasLooped(long now) => HasCrashedSince(now - CrashLoop.WindowMs) && WasLooping;

    public bool IsLooping(long now)
    {
        // CrashLoopBackOff is no crash loop if the last exit was normal. The kubelet also delays the restarts of a
        // container that keeps finishing its work.
        if (IsBackingOff) return LastExit?.IsCrash != false;
        if (Crashes.Count == 0) return false;
        var recent = CrashLoop.Count(Crashes.Select(crash => crash.At), now);
        // Count one more crash for a container that has restarted repeatedly. During a back-off, its status can stay
        // "terminated" and show only the last two exits.
        var unseen = IsCrashed && Restarts > 1 ? 1 : 0;
        return CrashLoop.Holds(recent + unseen);
    }
}
