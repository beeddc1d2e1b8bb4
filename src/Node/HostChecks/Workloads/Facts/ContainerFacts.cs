using System.Text.Json;
using Weir.Node.HostChecks.Model;

namespace Weir.Node.HostChecks.Workloads.Facts;

/// <summary>The end of one run of a container. Its message is not kept, because it can quote the log.</summary>
/// <param name="Reason">The kubelet's word.</param>
internal sealed record ContainerExit(int Code, string Reason, long At, bool IsCrash)
{
    /// <summary>A worker that exits with 0 after this time has done its work.</summary>
    private const long WorkMsMin = TimeSpan.MillisecondsPerMinute;

    public bool IsOutOfMemory => Reason == "OOMKilled";

    /// <param name="isServer">The kubelet restarts it after any exit.</param>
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
            _ => code != 0 || (isServer && at - end.ReadTime("startedAt") < WorkMsMin),
        };
        return new ContainerExit(code, reason, at, isCrash);
    }
}

/// <summary>The status of one container of a pod. Times are milliseconds since the epoch.</summary>
internal sealed record ContainerFacts(string Name, int Restarts, bool IsRunning, bool IsReady)
{
    private const int LoopCrashesMin = 3;
    private const int CrashesMax = 10;

    private static readonly long WindowMs = (long)HostCheckLimits.CrashWindow.TotalMilliseconds;

    private static readonly string[] StartFailures =
    [
        "ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "ImageInspectError",
        "RegistryUnavailable", "SignatureValidationFailed", "CreateContainerConfigError", "CreateContainerError",
    ];

    public long StartedAt { get; private init; }

    public bool IsBackingOff { get; private init; }

    /// <summary>Kubernetes' reason and message; "" unless its image or configuration keeps it from starting.</summary>
    public string StartFailure { get; private init; } = "";

    public ContainerExit? LastExit { get; private init; }

    /// <summary>The latest ones, the oldest first. A status has at most two, so the others are remembered.</summary>
    public IReadOnlyList<ContainerExit> Crashes { get; private init; } = [];

    /// <summary>The first crash of the latest series, as far as it was seen.</summary>
    public long CrashesBeganAt { get; private init; }

    public bool IsCrashed => !IsRunning && LastExit?.IsCrash == true;

    private bool WasLooping { get; init; }

    /// <param name="before">The previous status of the same container.</param>
    public static ContainerFacts Read(JsonElement status, bool isServer, ContainerFacts? before)
    {
        var state = status.Find("state");
        var reason = state.Find("waiting").ReadText("reason");
        var earlierExit = ContainerExit.Read(status.Find("lastState"), isServer);
        var exit = ContainerExit.Read(state, isServer);
        var crashes = before?.Crashes ?? [];
        var beganAt = before?.CrashesBeganAt ?? 0;
        foreach (var end in new[] { earlierExit, exit })
        {
            var lastAt = crashes.Count > 0 ? crashes[^1].At : 0;
            if (end is null || !end.IsCrash || end.At <= lastAt) continue;
            if (end.At - lastAt > WindowMs) beganAt = end.At;
            crashes = [.. crashes.TakeLast(CrashesMax - 1), end];
        }

        var running = state.Find("running");
        return new ContainerFacts(
            status.ReadText("name"), status.ReadNumber("restartCount"), running.IsObject(), status.IsTrue("ready"))
        {
            StartedAt = running.ReadTime("startedAt"),
            IsBackingOff = reason == "CrashLoopBackOff",
            StartFailure = StartFailures.Contains(reason)
                ? $"{reason}: {state.Find("waiting").ReadMessage()}".TrimEnd(':', ' ') : "",
            LastExit = exit ?? earlierExit,
            Crashes = crashes,
            CrashesBeganAt = beganAt,
            WasLooping = beganAt > 0 && before?.CrashesBeganAt == beganAt
                && (before.WasLooping || before.IsLooping(crashes[^1].At)),
        };
    }

    public bool HasCrashedSince(long time) => Crashes.Count > 0 && Crashes[^1].At > time;

    /// <summary>It was seen in a crash loop, and has crashed within the window.</summary>
    public bool HasLooped(long now) => HasCrashedSince(now - WindowMs) && WasLooping;

    public bool IsLooping(long now)
    {
        // The kubelet also backs off from a worker that keeps finishing.
        if (IsBackingOff) return LastExit?.IsCrash != false;
        if (Crashes.Count == 0) return false;
        var recent = Crashes.Count(crash => now - crash.At < WindowMs);
        // During a back-off, the status can stay "terminated" with only the last two exits.
        return recent >= LoopCrashesMin || (recent > 1 && IsCrashed && Restarts > 1);
    }
}
