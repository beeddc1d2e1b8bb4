using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Finds the containers that a deploy has created in place of a running one, but has not started. Compose
/// first replaces all containers, then starts them in dependency order, and gives up if a dependency fails. It uses no
/// I/O and no clock.</summary>
internal static class Replacements
{
    /// <summary>The <see cref="Outage.Detail"/> of a replacement container that has not started.</summary>
    public const string State = "created";

    /// <summary>Compose starts a container within this time after its last dependency is ready.</summary>
    private const long StartMsMax = TimeSpan.MillisecondsPerMinute;

    /// <summary>The limit on dependencies recorded for one container.</summary>
    private const int DependenciesMax = 64;

    public static void NoteDependencies(ContainerRecord container, IDictionary<string, string>? labels)
    {
        container.Dependencies.Clear();
        if (container.Phase == ContainerPhase.Created)
            container.Dependencies.Add(ComposeDependency.ReadLabel(labels).Take(DependenciesMax));
    }

    /// <summary>Records until when the service of a removed container was wanted. Only for Docker, because Podman may
    /// not report a stop.</summary>
    public static void NoteRemoval(EngineRecord record, ContainerRecord removed, long at)
    {
        var service = record.FindService(removed.GetServiceKey());
        if (service is null) return;
        var hasFailed = removed.Phase is ContainerPhase.Crashed or ContainerPhase.FailedToStart or ContainerPhase.Lost;
        var wasStopped = removed.Phase is ContainerPhase.Stopping or ContainerPhase.Ended
            && removed.ExitAt > 0 && removed.ExitReason != "finished";
        if (hasFailed || removed.IsReplacement) service.WantedUntil = at;
        else if (wasStopped) service.WantedUntil = Math.Max(service.WantedUntil, removed.PhaseSince);
    }

    /// <summary>Records which replacements still wait for a dependency. Call this before changing the record, because
    /// the change can end a wait.</summary>
    public static void NoteWaits(EngineRecord record, long at)
    {
        foreach (var container in record.Containers.Values.Where(known => known.IsReplacement))
        {
            if (IsWaiting(record, container, [])) container.WaitedAt = at;
        }
    }

    /// <summary>Marks the containers that a deploy has created in place of a running one, but has not started. Call
    /// this after each change to the engine record.</summary>
    public static void Update(EngineRecord record)
    {
        foreach (var created in record.Containers.Values.Where(known => known.Phase == ContainerPhase.Created))
        {
            var isServiceUp = ListContainers(record, created.GetServiceKey()).Any(ContainerRecords.IsUp);
            created.IsReplacement = !isServiceUp && (created.IsReplacement || HasReplaced(record, created));
        }
    }

    /// <summary>Describes the outage of a replacement. While the container waits for a dependency, the outage neither
    /// raises nor resolves an alert.</summary>
    public static Outage Describe(EngineRecord record, ContainerRecord created, Outage outage)
    {
        var shortfallMs = (long)HostCheckLimits.ShortfallAfter.TotalMilliseconds;
        var names = string.Join(", ", ListDependencies(created).Select(dependency => dependency.Service));
        var cause = names.Length == 0 ? "created but not started" : $"created but not started; it depends on {names}";
        return outage with
        {
            Condition = ServiceCondition.NoneReady, Detail = State, Cause = CauseText.Shorten(cause),
            Since = Math.Max(created.CreatedAt, created.WaitedAt + StartMsMax - shortfallMs),
            IsAnnounced = !IsWaiting(record, created, []),
        };
    }

    private static bool HasReplaced(EngineRecord record, ContainerRecord created)
    {
        var service = record.FindService(created.GetServiceKey());
        if (service is null || service.Role == ServiceRole.Job) return false;
        if (Math.Abs(service.WantedUntil - created.CreatedAt) >= ServiceHistory.ReplacementWithinMs) return false;
        // Compose creates the new container before it stops the old one.
        if (created.CreatedAt <= service.WantedUntil) return true;

        // After `compose down`, only the start of a dependency distinguishes `compose up` from `compose create`.
        return ListDependencies(created).SelectMany(dependency => ListContainers(record, created, dependency))
            .Where(ContainerRecords.IsUp).Select(other => other.PhaseSince - created.CreatedAt)
            .Any(delayMs => delayMs is >= 0 and < ServiceHistory.ReplacementWithinMs);
    }

    /// <param name="visited">Guards against cycles. Compose rejects them, but anyone can set the labels.</param>
    private static bool IsWaiting(EngineRecord record, ContainerRecord created, HashSet<ServiceKey> visited)
    {
        if (!visited.Add(created.GetServiceKey())) return false;
        foreach (var dependency in ListDependencies(created))
        {
            foreach (var other in ListContainers(record, created, dependency))
            {
                if (dependency.AwaitsSuccess && other.IsUp()) return true;
                if (dependency.AwaitsHealth && other.PendingState == ContainerShortfalls.AwaitingHealth) return true;
                if (other.Phase == ContainerPhase.Created && IsWaiting(record, other, visited)) return true;
            }
        }

        return false;
    }

    private static IEnumerable<ComposeDependency> ListDependencies(ContainerRecord container) =>
        container.Dependencies.Select(ComposeDependency.Parse);

    private static IEnumerable<ContainerRecord> ListContainers(
        EngineRecord record, ContainerRecord dependent, ComposeDependency dependency) =>
        ListContainers(record, new ServiceKey(dependent.Project, dependency.Service));

    private static IEnumerable<ContainerRecord> ListContainers(EngineRecord record, ServiceKey key) =>
        record.Containers.Values.Where(container => container.GetServiceKey() == key);
}
