using Weir.Node.Watch.HostChecks.Model;

namespace Weir.Node.Watch.HostChecks.Workloads.Facts;

/// <summary>Tracks since when a pod has been unready for most of the time. A ready period does not restart the clock if
/// it is shorter than both a minute and <see cref="LeadMs"/>. Times are milliseconds since the epoch.</summary>
/// <param name="Since">When the unready period began; 0 if the clock is not running.</param>
/// <param name="LeadMs">How much longer the pod has been unready than ready, at its last transition.</param>
internal readonly record struct UnreadyClock(long Since, long LeadMs)
{
    private const long RecoveryMsMin = TimeSpan.MillisecondsPerMinute;

    /// <summary>The cap on <see cref="LeadMs"/>, so that after a long outage a pod that is mostly ready soon counts as
    /// recovered.</summary>
    private const long LeadMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How long the pod has to stay ready to stop the clock.</summary>
    public long RecoveryMs => Math.Min(LeadMs, RecoveryMsMin);

    /// <param name="before">The previous version of the pod, if the watcher has seen one.</param>
    public static UnreadyClock Follow(PodFacts? before, PodFacts pod)
    {
        var restarted = new UnreadyClock(pod.IsReady ? 0 : pod.ReadinessSince, 0);
        // A pod that is ready when first seen must stay ready for the full recovery time, because it may be recovering
        // only briefly.
        if (before is null) return pod.IsReady ? restarted with { LeadMs = RecoveryMsMin } : restarted;
        var clock = before.Unready;
        var elapsedMs = pod.ReadinessSince - before.ReadinessSince;
        if (before.IsReady == pod.IsReady) return elapsedMs == 0 ? clock : restarted;
        if (pod.IsReady)
        {
            // The time that a new pod takes to become ready does not count as unready time, even if a probe fails soon
            // afterwards. It counts only if the start took 15 minutes or more.
            var wasDown = before.WasReady || ServiceJudge.IsLasting(before.ReadinessSince, pod.ReadinessSince);
            return wasDown ? clock with { LeadMs = Math.Min(clock.LeadMs + elapsedMs, LeadMsMax) } : restarted;
        }

        var wasBrief = clock.Since > 0 && elapsedMs >= 0 && elapsedMs < clock.RecoveryMs;
        return wasBrief ? clock with { LeadMs = clock.LeadMs - elapsedMs } : restarted;
    }
}
