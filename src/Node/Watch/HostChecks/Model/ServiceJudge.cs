using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Model;

/// <summary>What one instance means for <c>weir services --check</c>.</summary>
internal enum CheckResult : byte
{
    Up,
    Finished,

    /// <summary>The instance fails the check only if no other instance runs.</summary>
    Stopped,

    /// <summary>The result is unknown until the instance has started.</summary>
    Pending,
    Unknown,

    /// <summary>The instance fails the check, unless it recovers while the check waits.</summary>
    Failing,

    /// <summary>The instance fails the check, and the check stops waiting.</summary>
    Failed,
}

/// <param name="Word">The condition's name in the API. Conditions that share a name have the same result in a
/// check.</param>
internal sealed record ServiceVerdict(
    ServiceCondition Condition, string Word, ServiceTrouble Trouble, CheckResult Check);

/// <summary>Maps the conditions of all platforms to the trouble shown by <c>weir services</c>, the result of its check,
/// and the finding. Has no side effects.</summary>
internal static class ServiceJudge
{
    public const long Never = long.MaxValue;

    private static readonly ServiceVerdict[] Verdicts =
    [
        new(ServiceCondition.Unspecified, "", ServiceTrouble.None, CheckResult.Unknown),
        new(ServiceCondition.Up, "up", ServiceTrouble.None, CheckResult.Up),
        new(ServiceCondition.Finished, "finished", ServiceTrouble.None, CheckResult.Finished),
        new(ServiceCondition.Stopped, "stopped", ServiceTrouble.None, CheckResult.Stopped),
        new(ServiceCondition.Created, "created", ServiceTrouble.None, CheckResult.Pending),
        new(ServiceCondition.Starting, "starting", ServiceTrouble.None, CheckResult.Pending),
        new(ServiceCondition.Unknown, "unknown", ServiceTrouble.None, CheckResult.Unknown),
        new(ServiceCondition.Paused, "paused", ServiceTrouble.None, CheckResult.Failing),
        new(ServiceCondition.Unhealthy, "unhealthy", ServiceTrouble.Unhealthy, CheckResult.Failing),
        new(ServiceCondition.Crashed, "crashed", ServiceTrouble.Crashed, CheckResult.Failed),
        new(ServiceCondition.CrashedAgain, "crashed", ServiceTrouble.Crashed, CheckResult.Failed),
        new(ServiceCondition.Crashing, "crashed", ServiceTrouble.Crashing, CheckResult.Failed),
        new(ServiceCondition.RecentlyCrashed, "crashed", ServiceTrouble.None, CheckResult.Failed),
        new(ServiceCondition.ExitedWithError, "crashed", ServiceTrouble.None, CheckResult.Failed),
        new(ServiceCondition.FailedToStart, "failed_to_start", ServiceTrouble.FailedToStart, CheckResult.Failed),
        new(ServiceCondition.NotBack, "has_not_come_back", ServiceTrouble.NotBack, CheckResult.Failing),
        new(ServiceCondition.Awaited, "has_not_come_back", ServiceTrouble.None, CheckResult.Failing),
        new(ServiceCondition.Failed, "failed", ServiceTrouble.Failed, CheckResult.Failed),
        new(ServiceCondition.Ended, "ended", ServiceTrouble.Ended, CheckResult.Failed),
        new(ServiceCondition.Removed, "removed", ServiceTrouble.None, CheckResult.Unknown),
        new(ServiceCondition.CannotStart, "stuck", ServiceTrouble.Stuck, CheckResult.Failing),
        new(ServiceCondition.Unschedulable, "stuck", ServiceTrouble.Stuck, CheckResult.Failing),
        new(ServiceCondition.RolloutOverdue, "stuck", ServiceTrouble.Stuck, CheckResult.Failing),
        new(ServiceCondition.NoneReady, "down", ServiceTrouble.Down, CheckResult.Failing),
        new(ServiceCondition.OldPodsCrashing, "old_pods_crashing", ServiceTrouble.Crashing, CheckResult.Failing),
        new(ServiceCondition.Stalled, "stuck", ServiceTrouble.Stuck, CheckResult.Failing),
        new(ServiceCondition.Exited, "ended", ServiceTrouble.None, CheckResult.Failed),
        new(ServiceCondition.PartDown, "failed", ServiceTrouble.None, CheckResult.Failed),
    ];

    /// <summary>Returns the verdict for a condition. An unknown condition from a later release counts as
    /// unspecified.</summary>
    public static ServiceVerdict Judge(ServiceCondition condition) =>
        Array.Find(Verdicts, verdict => verdict.Condition == condition) ?? Verdicts[0];

    /// <summary>Judges the first condition that has this word in the API.</summary>
    public static ServiceVerdict Judge(string? word) =>
        Array.Find(Verdicts, verdict => verdict.Word == word) ?? Verdicts[0];

    /// <returns>The word for the instance's condition. For an unknown condition, the word that its node has
    /// sent.</returns>
    public static string GetWord(InstancePart instance) =>
        Enum.IsDefined(instance.Condition) ? Judge(instance.Condition).Word : instance.ConditionWord;

    public static ServiceTrouble GetTrouble(InstancePart instance)
    {
        // An optional container that failed to start is no trouble, because a mistyped `docker run` leaves one behind.
        var isLeftover = instance.IsOptional && instance.Condition == ServiceCondition.FailedToStart;
        return isLeftover ? ServiceTrouble.None : Judge(instance.Condition).Trouble;
    }

    /// <returns>When the outage becomes a finding, or <see cref="Never"/>.</returns>
    public static long GetAlertAt(Outage outage)
    {
        var delay = FindRule(outage).Delay;
        if (delay is null || !outage.IsAnnounced) return Never;
        return outage.Since + (long)delay.Value.TotalMilliseconds;
    }

    /// <summary>Whether an instance that has not worked since that time has been failing long enough to be
    /// reported.</summary>
    public static bool IsLasting(long since, long now) =>
        now - since >= HostCheckLimits.ShortfallAfter.TotalMilliseconds;

    /// <returns>When the next outage becomes a finding; null if none does after that time.</returns>
    public static DateTimeOffset? FindNextAlert(IEnumerable<Outage> outages, DateTimeOffset after) =>
        FindNext(outages.Select(GetAlertAt), after);

    /// <param name="times">Milliseconds since the epoch, or <see cref="Never"/>.</param>
    public static DateTimeOffset? FindNext(IEnumerable<long> times, DateTimeOffset after) => times
        .Where(at => at > after.ToUnixTimeMilliseconds() && at != Never)
        .Min(at => (DateTimeOffset?)DateTimeOffset.FromUnixTimeMilliseconds(at));

    /// <summary>Converts an outage to a reading. Until its alert is due, the reading is unknown, which neither raises
    /// nor resolves an alert.</summary>
    public static HostReading CreateReading(Outage outage, long now, bool isConnected)
    {
        var rule = FindRule(outage);
        return new HostReading
        {
            Check = rule.Kind.Check, Project = outage.Service.Scope, Subject = outage.Service.Name,
            Container = outage.Instance, Detail = outage.Detail, StartError = outage.Cause, Value = outage.Count,
            FirstAt = outage.FirstAt, LastAt = outage.LastAt, IsUnknown = !isConnected || now < GetAlertAt(outage),
            IsPruned = outage.IsPruned, IsShortfall = FindKnownCause(outage) is null,
            RunStartedAt = outage.RunStartedAt, RunEndedAt = outage.RunEndedAt,
        };
    }

    /// <summary>Returns the kind of finding and the delay for an outage. A condition with a known cause has its own
    /// rule. Any other outage becomes a finding after <see cref="HostCheckLimits.ShortfallAfter"/>.</summary>
    private static FindingRule FindRule(Outage outage) =>
        FindKnownCause(outage) ?? new FindingRule(GetShortfallKind(outage), HostCheckLimits.ShortfallAfter);

    private static FindingKind GetShortfallKind(Outage outage) => (outage.Platform, outage.Condition) switch
    {
        (PlatformKind.Systemd, _) => FindingKind.UnitFailed,
        (PlatformKind.Kubernetes, ServiceCondition.Starting) => FindingKind.WorkloadDown,
        (PlatformKind.Kubernetes, _) => FindingKind.WorkloadStuck,
        (_, ServiceCondition.NoneReady) => FindingKind.Down,
        _ => FindingKind.Unhealthy,
    };

    private static FindingRule? FindKnownCause(Outage outage) => (outage.Platform, outage.Condition) switch
    {
        // A crash is reported without delay. The evaluator decides whether it is a crash loop, because it has the
        // option container_crashes.
        (PlatformKind.Containers, ServiceCondition.Crashing) => new(FindingKind.Crashing, TimeSpan.Zero),
        (PlatformKind.Containers, ServiceCondition.Unhealthy) => new(FindingKind.Unhealthy, TimeSpan.Zero),
        (PlatformKind.Containers, ServiceCondition.Crashed or ServiceCondition.FailedToStart) =>
            new(FindingKind.Down, HostCheckLimits.DownAfter),
        // Docker delays the restarts of a crash loop by up to a minute, which must not make the finding flap.
        (PlatformKind.Containers, ServiceCondition.CrashedAgain) =>
            new(FindingKind.Down, HostCheckLimits.RestartDelayMax),
        (PlatformKind.Containers, ServiceCondition.NotBack) => new(FindingKind.Absent, TimeSpan.Zero),
        (PlatformKind.Containers, ServiceCondition.Unknown) => new(FindingKind.Down, Delay: null),
        (PlatformKind.Systemd, ServiceCondition.Failed) => new(FindingKind.UnitFailed, HostCheckLimits.DownAfter),
        (PlatformKind.Systemd, ServiceCondition.Crashed) =>
            new(FindingKind.UnitFailed, HostCheckLimits.RestartDelayMax),
        (PlatformKind.Systemd, ServiceCondition.Crashing) => new(FindingKind.UnitCrashing, TimeSpan.Zero),
        (PlatformKind.Kubernetes, ServiceCondition.Crashing) => new(FindingKind.WorkloadCrashing, TimeSpan.Zero),
        (PlatformKind.Kubernetes, ServiceCondition.CannotStart) =>
            new(FindingKind.WorkloadStuck, HostCheckLimits.BrokenPodAfter),
        (PlatformKind.Kubernetes, ServiceCondition.RolloutOverdue) => new(FindingKind.WorkloadStuck, TimeSpan.Zero),
        (PlatformKind.Kubernetes, ServiceCondition.NoneReady) =>
            new(FindingKind.WorkloadDown, HostCheckLimits.BrokenPodAfter),
        (PlatformKind.Kubernetes, ServiceCondition.Failed) => new(FindingKind.JobFailed, TimeSpan.Zero),
        _ => null,
    };

    /// <param name="Delay">Null if the condition only keeps a finding open.</param>
    private sealed record FindingRule(FindingKind Kind, TimeSpan? Delay);
}
