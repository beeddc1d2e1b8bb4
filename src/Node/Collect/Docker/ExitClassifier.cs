using Weir.Protocol.Time;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Collect.Docker;

/// <summary>Why a container has exited.</summary>
internal enum ExitVerdict : byte
{
    /// <summary>The event is not an exit.</summary>
    None,

    /// <summary>The container was stopped, restarted, interrupted or removed on request.</summary>
    Intended,

    Finished,

    Crashed,

    OutOfMemory,
}

internal sealed record ClassifiedEvent(Message Message, ExitVerdict Verdict)
{
    /// <summary>Whether this is a crash that cannot be the late result of a requested stop.</summary>
    public bool IsCertainCrash { get; init; }

    /// <summary>Whether the container has a restart policy. False if its settings were not inspected.</summary>
    public bool HasRestartPolicy { get; init; }
}

/// <summary>Classifies each container exit in a stream of Docker, Swarm or Podman events. It has no I/O and no clock,
/// and returns the events in their original order.</summary>
/// <remarks>Docker reports its signal before the exit. Podman often reports nothing, so such an exit waits for the
/// container's next event.</remarks>
internal sealed class ExitClassifier
{
    /// <summary>An exit within this time after the engine sent a signal counts as intended. If a longer grace period
    /// runs out, the engine sends SIGKILL, so that exit counts as intended too.</summary>
    public static readonly TimeSpan StopWithin = TimeSpan.FromMinutes(1);

    /// <summary>How long an unclassified exit waits for the container's next event.</summary>
    public static readonly TimeSpan SequelWithin = TimeSpan.FromSeconds(2);

    /// <summary>The limit on tracked running containers, and on queued events.</summary>
    private const int EntriesMax = 4096;

    private const string HungUp = "129", Interrupted = "130", Killed = "137", Terminated = "143";

    /// <summary>Docker treats a shorter run as a failed start, and delays the next start.</summary>
    private static readonly TimeSpan DockerRunMin = TimeSpan.FromSeconds(10);

    /// <summary>A shorter run counts as a failed start. The limit is lower than Docker's, because Podman restarts
    /// without a delay, so a worker with short runs can still be useful.</summary>
    private static readonly TimeSpan PodmanRunMin = TimeSpan.FromSeconds(2);

    /// <summary>A failed exit within this time after an OOM event is attributed to that event. A later one is not,
    /// because a container can survive the kill of one of its processes.</summary>
    private static readonly TimeSpan OomWithin = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Run> _runs = new(StringComparer.Ordinal);
    private readonly Queue<Entry> _entries = new();

    /// <summary>The event actions that the classifier needs. Podman 4.3 sends "die", but its filter only knows
    /// "died".</summary>
    public static IReadOnlyList<string> Actions { get; } =
    [
        "create", "destroy", "die", "died", "health_status", "kill", "oom", "prune", "remove", "restart", "start",
        "stop",
    ];

    /// <summary>Whether an exit is waiting for a later event. Only meaningful after <see cref="TakeNext"/> has returned
    /// null.</summary>
    public bool IsWaiting => _entries.Count > 0;

    /// <summary>Whether <see cref="Add"/> needs the container's settings with this event.</summary>
    public bool NeedsSettings(Message message) => message.Action switch
    {
        "start" => IsOfPodman(message), // inspect now, because the container may be removed at its exit
        "die" => NeedsSettings(message, _runs.GetValueOrDefault(message.GetContainerId()) ?? new Run()),
        _ => false,
    };

    /// <param name="settings">The container's settings, or null if they are not needed or not known.</param>
    public void Add(Message message, InspectedHostConfig? settings)
    {
        foreach (var waiting in _entries.Where(entry => entry.Verdict is null))
            waiting.Verdict = ClassifyBySequel(waiting, message);
        var id = message.GetContainerId();
        if (!_runs.Remove(id, out var run) || message.Action == "start") run = new Run();
        run.Settings ??= settings;
        Note(message, run);
        if (_runs.Count >= EntriesMax) _runs.Remove(_runs.MinBy(one => one.Value.NotedAt).Key);
        if (message.Action is not ("die" or "remove" or "destroy")) _runs[id] = run;
        var verdict = message.Action == "die" ? Classify(message, run) : ExitVerdict.None;
        _entries.Enqueue(new Entry(message, run) { Verdict = verdict });
    }

    /// <param name="isSilent">No event has come for <see cref="SequelWithin"/>, or the stream has ended.</param>
    /// <returns>Null if there is no event, or the next one has to wait.</returns>
    public ClassifiedEvent? TakeNext(bool isSilent)
    {
        if (!_entries.TryPeek(out var next)) return null;
        if (next.Verdict is null && !isSilent && _entries.Count < EntriesMax) return null;
        _entries.Dequeue();
        var verdict = next.Verdict ?? ClassifyAlone(next.Message);
        // With Podman, only an OOM kill is a certain crash: version 4.3 has no stop event, and a program may exit with
        // any code after SIGTERM.
        var isCrash = verdict == ExitVerdict.OutOfMemory
            || (verdict == ExitVerdict.Crashed && !IsOfPodman(next.Message));
        return new ClassifiedEvent(next.Message, verdict)
        {
            IsCertainCrash = isCrash && !next.Run.IsStopRequested,
            HasRestartPolicy = next.Run.Settings?.RestartPolicy?.Name is not (null or "" or "no"),
        };
    }

    private static bool NeedsSettings(Message exit, Run run)
    {
        if (run.Settings is not null) return false;
        return exit.GetExitCode() == "0" ? IsBrief(exit, run) : !run.IsStopRequested && !IsOfPodman(exit);
    }

    private static void Note(Message message, Run run)
    {
        run.NotedAt = message.TimeNano ?? 0;
        switch (message.Action)
        {
            case "start":
                run.StartedAt = run.NotedAt;
                break;
            case "kill" when message.FindAttribute("signal") != "1": // ignore SIGHUP, which requests a reload
            case "stop" or "restart" when IsOfPodman(message): // not for Docker, which can send them too late
                run.SignalledAt = run.NotedAt;
                // SIGUSR1 (10) and SIGUSR2 (12) are not stop requests. They usually make a server reopen its logs.
                run.IsStopRequested |= message.FindAttribute("signal") is not ("10" or "12");
                break;
            case "oom":
                run.OomAt = run.NotedAt;
                break;
            case "health_status: healthy" or "health_status: unhealthy":
                run.IsUnhealthy = message.Action == "health_status: unhealthy";
                break;
        }
    }

    /// <returns>Null if the verdict depends on the container's next event.</returns>
    private static ExitVerdict? Classify(Message exit, Run run)
    {
        var code = exit.GetExitCode();
        var isSuccess = code is "0" or "";
        if (exit.FindAttribute("oomKilled") == "true" || (!isSuccess && IsWithin(exit, run.OomAt, OomWithin)))
            return ExitVerdict.OutOfMemory;
        // Swarm stops and replaces an unhealthy task, so count that exit as a crash although it follows a signal.
        if (run.IsUnhealthy && exit.FindAttribute("com.docker.swarm.service.name") is not null)
            return ExitVerdict.Crashed;
        if (IsWithin(exit, run.SignalledAt, StopWithin) || code is HungUp or Interrupted or Terminated)
            return ExitVerdict.Intended;
        if (!isSuccess) return IsOfPodman(exit) ? null : ExitVerdict.Crashed;
        var isService = run.Settings?.RestartPolicy?.Name is "always" or "unless-stopped";
        return isService && IsBrief(exit, run) ? ExitVerdict.Crashed : ExitVerdict.Finished;
    }

    private static ExitVerdict? ClassifyBySequel(Entry exit, Message sequel)
    {
        if (!IsWithin(sequel, exit.Message.TimeNano ?? 0, SequelWithin)) return ClassifyAlone(exit.Message);
        if (sequel.GetContainerId() != exit.Message.GetContainerId()) return null;
        return sequel.Action switch
        {
            "restart" => ExitVerdict.Crashed, // a restart after the exit comes from the restart policy
            "stop" or "kill" => ExitVerdict.Intended,
            "remove" when exit.Run.Settings is { AutoRemove: false } => ExitVerdict.Intended,
            "remove" or "start" => ClassifyAlone(exit.Message),
            _ => null,
        };
    }

    /// <summary>Classifies an exit that no related event follows. SIGKILL counts as intended, because Podman 4.3 has no
    /// event for a stop, which ends with SIGKILL if SIGTERM is ignored.</summary>
    private static ExitVerdict ClassifyAlone(Message exit) =>
        exit.GetExitCode() == Killed ? ExitVerdict.Intended : ExitVerdict.Crashed;

    private static bool IsOfPodman(Message message) =>
        (message.FindAttribute("podId") ?? message.FindAttribute("containerExitCode")) is not null;

    private static bool IsBrief(Message exit, Run run) =>
        IsWithin(exit, run.StartedAt, IsOfPodman(exit) ? PodmanRunMin : DockerRunMin);

    private static bool IsWithin(Message message, long since, TimeSpan limit) =>
        since > 0 && message.TimeNano - since < UnixNanoseconds.Of(limit);

    /// <summary>The events seen during one run of a container. Times are Unix nanoseconds on the engine's clock, or 0
    /// if the event was not seen.</summary>
    private sealed class Run
    {
        public long NotedAt { get; set; }

        public long StartedAt { get; set; }

        public long SignalledAt { get; set; }

        public long OomAt { get; set; }

        public bool IsStopRequested { get; set; }

        public bool IsUnhealthy { get; set; }

        public InspectedHostConfig? Settings { get; set; }
    }

    private sealed record Entry(Message Message, Run Run)
    {
        public ExitVerdict? Verdict { get; set; }
    }
}
