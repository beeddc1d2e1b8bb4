namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>Finds the exits that the kubelet forced after a failed liveness or startup probe. A server that handles
/// SIGTERM then shows "Completed", like a worker that has finished, and only the events reveal the difference. Has no
/// side effects.</summary>
/// <param name="warnings">All warnings about one pod.</param>
/// <param name="graceMs">How long the pod's containers may take to stop.</param>
internal sealed class ProbeKills(List<WarningFacts> warnings, long graceMs)
{
    /// <summary>The longest time from the last failed probe to the exit of a container that stops at once, on a busy
    /// node.</summary>
    private const long PromptMsMax = 10_000;

    /// <summary>Caps the grace period that is considered. Workers can have grace periods of hours, which would match
    /// any old failure.</summary>
    private const long GraceMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Kubernetes' default for the failures in a row that end a container.</summary>
    private const int FailureThreshold = 3;

    /// <summary>After this many warnings about a pod, the kubelet sends only one in five minutes.</summary>
    private const int EventBurst = 25;

    /// <summary>How old a probe event may be while events are throttled, because the pod's other warnings compete for
    /// the one event in five minutes.</summary>
    private const long ThrottledAgeMsMax = 30 * TimeSpan.MillisecondsPerMinute;

    private readonly bool _isThrottled = warnings.Sum(warning => (long)warning.Count) >= EventBurst;

    public ContainerFacts AddTo(ContainerFacts container)
    {
        var failures = warnings.FindAll(warning =>
            warning.Container == container.Name && warning.Probe is PodProbe.Liveness or PodProbe.Startup);
        var exits = new List<ContainerExit>();
        foreach (var exit in container.Exits)
        {
            var isOpen = exit.FailedProbe.Length == 0 && exit.Reason is "Completed" or "Error";
            var probe = isOpen ? FindProbe(exit, failures, container.Restarts) : null;
            if (isOpen) probe ??= FindRepeatedProbe(exit, exits.LastOrDefault());
            exits.Add(probe is null ? exit : exit with { IsCrash = true, FailedProbe = probe });
        }

        return exits.SequenceEqual(container.Exits) ? container : container.WithExits(exits, container);
    }

    private string? FindProbe(ContainerExit exit, List<WarningFacts> failures, int restarts)
    {
        var prompt = failures.Find(failure => IsJustBefore(failure, exit, PromptMsMax));
        if (prompt is not null) return prompt.Message;

        // Ignore startup probe failures if the run became ready, because that probe also fails at the beginning of a
        // good run.
        var suspects = failures.FindAll(failure => failure.Probe == PodProbe.Liveness || !exit.WasReady);
        var count = suspects.Sum(failure => (long)failure.Count);
        if (count < FailureThreshold) return null;
        var slow = suspects.Find(failure => IsJustBefore(failure, exit, PromptMsMax + Math.Min(graceMs, GraceMsMax)));
        if (slow is not null) return slow.Message;

        // Kubernetes merges repeated failures into one event, which has only their first and last time. If the probe
        // has failed at least six times, and twice for each restart, assume that it caused the exits between those
        // times.
        if (count < 2L * Math.Max(restarts, FailureThreshold)) return null;
        var lagMs = _isThrottled ? ThrottledAgeMsMax : 0;
        return suspects.Find(failure => failure.FirstAt <= exit.At && exit.At <= failure.At + lagMs)?.Message;
    }

    /// <summary>While the kubelet drops events, attributes an exit to the probe that ended the previous run, if both
    /// runs lasted about equally long. A probe that keeps failing ends every run after about the same time.</summary>
    private string? FindRepeatedProbe(ContainerExit exit, ContainerExit? previous)
    {
        if (!_isThrottled || previous is null || previous.FailedProbe.Length == 0) return null;
        return Math.Abs(exit.RunMs - previous.RunMs) <= 2 * PromptMsMax ? previous.FailedProbe : null;
    }

    /// <summary>Whether a probe failed just before an exit. A liveness failure may be stamped up to a second after the
    /// exit, because both times are truncated to seconds, and the event is recorded concurrently with the
    /// kill.</summary>
    private static bool IsJustBefore(WarningFacts failure, ContainerExit exit, long withinMs) =>
        failure.At >= Math.Max(exit.StartedAt, exit.At - withinMs)
        && failure.At <= exit.At + (failure.Probe == PodProbe.Liveness ? TimeSpan.MillisecondsPerSecond : 0);
}
