using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Decides when the crashes of a service stop counting before they are ten minutes old: when another version
/// has stayed up, or the service has stayed removed. Times are milliseconds since the epoch. It is pure.</summary>
internal static class CrashLoopEnds
{
    /// <returns>The crashes of each service, the oldest first.</returns>
    public static IEnumerable<List<IncidentRecord>> ListLoops(EngineRecord record) => record.Incidents
        .Where(incident => incident.Check == HostCheck.Crashes).GroupBy(GetServiceKey).Select(loop => loop.ToList());

    /// <summary>Whether the same instance has crashed both times, as far as its name and version show.</summary>
    public static bool IsRepeat(IncidentRecord crash, IncidentRecord later) =>
        crash.Container == later.Container && Deploys.IsKnownSame(crash.Version, later.Version);

    /// <returns>When the crash loop ends early; null if the crashes count until they expire.</returns>
    public static long? FindEnd(EngineRecord record, List<IncidentRecord> crashes)
    {
        var latest = crashes[^1];
        // Removing the service ends its crash loop only if it has crashed several times. A script may remove the
        // project after each crash and start it again later, and it takes two crashes to measure how long that cycle
        // is.
        var changedAt = FindReplacement(record, latest) ?? (crashes.Count > 1 ? FindRemoval(record, latest) : null);
        if (changedAt is null) return null;
        return Math.Max(changedAt.Value, latest.At) + Math.Max(CrashLoop.RecentMs, GetLongestInterval(crashes));
    }

    /// <returns>The services that have crashed within the window, and whose crashes no longer count.</returns>
    public static IEnumerable<ServiceKey> ListEnded(EngineRecord record, long now)
    {
        var counted = ListLoops(record).Select(loop => GetServiceKey(loop[0]).Path).ToHashSet();
        foreach (var (path, service) in record.Services)
        {
            if (!CrashLoop.IsInWindow(service.LastCrashAt, now) || counted.Contains(path)) continue;
            var slash = path.IndexOf('/', StringComparison.Ordinal);
            yield return new ServiceKey(path[..slash], path[(slash + 1)..]);
        }
    }

    private static ServiceKey GetServiceKey(IncidentRecord incident) => new(incident.Project, incident.Service);

    /// <returns>Since when all running containers of the service have had a version other than the crashed one; null if
    /// they do not.</returns>
    private static long? FindReplacement(EngineRecord record, IncidentRecord crash)
    {
        var running = record.Containers.Values
            .Where(container => container.IsUp() && container.GetServiceKey() == GetServiceKey(crash)).ToList();
        if (crash.Version is null || running.Count == 0) return null;
        var areAllNew = running.TrueForAll(container => container.Phase == ContainerPhase.Running
            && container.Version is not null && !container.HasVersion(crash.Version));
        return areAllNew ? running.Max(container => container.PhaseSince) : null;
    }

    /// <returns>When the service's last container was removed; null if it still has one, or if a prune removed
    /// it.</returns>
    private static long? FindRemoval(EngineRecord record, IncidentRecord crash)
    {
        var key = GetServiceKey(crash);
        var removedAt = record.FindService(key)?.RemovedAt;
        var isPruned = record.Removed.Values.Any(removed => removed.IsPruned && removed.GetServiceKey() == key);
        return removedAt > 0 && !isPruned ? removedAt : null;
    }

    /// <summary>Returns the longest time between two successive crashes of one instance, which is a run plus its
    /// restart delay.</summary>
    private static long GetLongestInterval(List<IncidentRecord> crashes)
    {
        var previous = new Dictionary<string, IncidentRecord>();
        var longest = 0L;
        foreach (var crash in crashes)
        {
            if (previous.TryGetValue(crash.Container, out var before) && IsRepeat(before, crash))
                longest = Math.Max(longest, crash.At - before.At);
            previous[crash.Container] = crash;
        }

        return longest;
    }
}
