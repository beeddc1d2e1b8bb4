using Weir.Node.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.HostChecks.Containers;

/// <summary>A service of which no container runs, although one may be expected to. Times are milliseconds since the
/// epoch, or <see cref="OutageRules.Never"/>.</summary>
/// <param name="Container">Its phase is the cause.</param>
/// <param name="ListedAt">From then on, the list of services shows it as trouble.</param>
/// <param name="AlertAt">From then on, it is a finding.</param>
internal sealed record Outage(ContainerRecord Container, long ListedAt, long AlertAt)
{
    /// <summary>It has not come back, which is less certain than a crash.</summary>
    public bool IsAbsence => Container.Phase is ContainerPhase.Lost or ContainerPhase.ShutDown;

    /// <summary>An unknown reading raises no alert and ends none.</summary>
    public HostReading ToReading(bool isKnown)
    {
        var crashedAt = Container.Phase == ContainerPhase.Crashed ? Container.ExitAt : 0;
        return new HostReading
        {
            Check = IsAbsence ? HostCheck.Absent : HostCheck.Down, Subject = Container.Service,
            Project = Container.Project, Container = Container.Name, Detail = Container.ExitCode,
            StartError = Container.StartError, FirstAt = crashedAt, LastAt = crashedAt, Value = 1, IsUnknown = !isKnown,
        };
    }
}

/// <summary>Decides which services should be running and are not. It is pure.</summary>
internal static class OutageRules
{
    public const long Never = long.MaxValue;

    /// <summary>After a boot, the services of a project can start one after another.</summary>
    private const long StartGapMsMax = 60_000, StartsMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Whether a stop around a shutdown was reported for a day.</summary>
    public static bool IsTakenAsMeant(ContainerRecord container, long now) =>
        container.Phase == ContainerPhase.ShutDown && now - container.PhaseSince >= TimeSpan.MillisecondsPerDay;

    public static List<Outage> Decide(EngineRecord record, long now)
    {
        var outages = new List<Outage>();
        var containers = record.Containers.Values.Where(container => container.Phase != ContainerPhase.Created);
        foreach (var service in containers.GroupBy(ContainerRecords.GetServiceKey))
        {
            if (service.Any(ContainerRecords.IsUp)) continue;
            // If the last replica was stopped on purpose, an earlier crash of another is not why none runs.
            var last = service.MaxBy(container => (container.PhaseSince, container.HasFailed()))!;
            var outage = Decide(record, last, now);
            if (outage is not null) outages.Add(outage);
        }

        return outages;
    }

    private static Outage? Decide(EngineRecord record, ContainerRecord last, long now)
    {
        var since = last.PhaseSince;
        var downAt = since + (long)HostCheckLimits.DownAfter.TotalMilliseconds;
        switch (last.Phase)
        {
            // Docker delays the restarts of a crash loop by up to a minute, which must not make the finding flap.
            case ContainerPhase.Crashed when last.IsInCrashLoop:
                return new Outage(last, since, since + (long)HostCheckLimits.RestartDelayMax.TotalMilliseconds);
            case ContainerPhase.Crashed:
                return new Outage(last, since, downAt);
            case ContainerPhase.FailedToStart:
                return new Outage(last, since, record.Expects(last) ? downAt : Never);
            case ContainerPhase.Lost:
                var dueAt = GetEndOfStarts(since, ListStarted(record, last));
                return new Outage(last, dueAt, dueAt);
            case ContainerPhase.ShutDown when !IsTakenAsMeant(last, now):
                return DecideShutDown(last, ListStarted(record, last));
            case ContainerPhase.Unexplained:
                return new Outage(last, Never, Never);
            default:
                return null;
        }
    }

    /// <summary>A project that stays down as a whole raises no alert. If somebody starts it later, its services get
    /// the same time as after a boot.</summary>
    private static Outage DecideShutDown(ContainerRecord last, List<ContainerRecord> started)
    {
        var listedAt = GetEndOfStarts(last.PhaseSince, started);
        var isProjectBack = started.Exists(other => other.IsUp() || other.Phase == ContainerPhase.Crashed);
        if (!isProjectBack) return new Outage(last, listedAt, Never);
        var backAt = Math.Max(last.PhaseSince, started.Min(other => other.FirstStartAt));
        return new Outage(last, listedAt, GetEndOfStarts(backAt, started));
    }

    /// <returns>The containers of its project that have started since the engine's return.</returns>
    private static List<ContainerRecord> ListStarted(EngineRecord record, ContainerRecord last) =>
        last.Project.Length == 0 ? []
        : [.. record.Containers.Values.Where(other => other.Project == last.Project && other.FirstStartAt > 0)];

    private static long GetEndOfStarts(long begin, List<ContainerRecord> started)
    {
        var latest = started.Select(other => other.FirstStartAt).Append(begin).Max();
        return Math.Min(latest + StartGapMsMax, begin + StartsMsMax);
    }
}
