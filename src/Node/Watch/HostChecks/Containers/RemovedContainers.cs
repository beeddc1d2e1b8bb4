using Weir.Node.Collect.Docker;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Watch.HostChecks.Containers;

/// <summary>Remembers the containers that were removed without a planned stop or a successful exit, and distinguishes a
/// prune from an intentional removal. It uses no I/O and no clock. Not thread-safe.</summary>
/// <remarks>Docker's event for a prune names no container. It follows the events for the removals.</remarks>
internal sealed class RemovedContainers(EngineRecord record)
{
    /// <summary>How long the failure of a pruned container is still reported.</summary>
    private const long PrunedMs = TimeSpan.MillisecondsPerHour;

    /// <summary>How long a removed container is remembered. The evaluator has learned of the removal by then.</summary>
    private const long KeptMs = PrunedMs + 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>The longest gap between two removals of one prune.</summary>
    private const long RemovalGapMsMax = 5000;

    /// <summary>The longest gap between a prune's last removal and its own event. A separate command in a script takes
    /// longer.</summary>
    private const long PruneGapNsMax = 10 * UnixNanoseconds.PerMillisecond;

    private const int RemovedMax = 256;

    /// <summary>The ids of the failed containers that were just removed in quick succession, and may belong to a
    /// prune.</summary>
    private readonly HashSet<string> _series = [];

    private long _lastRemovalAt;
    private long _lastRemovalNs;

    /// <summary>Until this time, the removal of a failed container may still turn out to be part of a prune; 0 if no
    /// removal is undecided.</summary>
    public long UndecidedUntil => _series.Count > 0 ? _lastRemovalAt + RemovalGapMsMax : 0;

    public static bool KeepsTrouble(ContainerRecord removed, long now) =>
        removed.IsPruned && now - removed.RemovedAt < PrunedMs;

    public void Remove(string id, long at, bool isPodman)
    {
        var container = record.Containers.GetValueOrDefault(id);
        record.Containers.Remove(id);
        if (container is null) return;
        if (!isPodman) Replacements.NoteRemoval(record, container, at);
        if (!IsUnresolved(container, at, isPodman)) return;
        if (record.Removed.Count >= RemovedMax)
            record.Removed.Remove(record.Removed.MinBy(known => known.Value.RemovedAt).Key);
        container.RemovedAt = at;
        record.Removed[id] = container;
    }

    public void TakeRemoval(Message removal, long at, bool isPodman)
    {
        var id = removal.GetContainerId();
        Remove(id, at, isPodman);
        if (at - _lastRemovalAt > RemovalGapMsMax) _series.Clear();
        _lastRemovalAt = at;
        _lastRemovalNs = removal.TimeNano ?? 0;
        // The container may already be recorded as removed: after Weir starts, the container list shows a removal
        // before its event is replayed.
        if (!record.Removed.TryGetValue(id, out var removed)) return;
        removed.RemovedAt = at;
        _series.Add(id);
    }

    public void TakePrune(Message prune, long at)
    {
        // A prune that reclaimed no bytes may still have removed a container that had written nothing.
        var hasRemoved = prune.FindAttribute("reclaimed") is not (null or "0")
            || prune.TimeNano - _lastRemovalNs <= PruneGapNsMax;
        if (hasRemoved && at <= UndecidedUntil)
        {
            foreach (var id in _series) record.Removed.GetValueOrDefault(id)?.IsPruned = true;
        }

        _series.Clear();
    }

    /// <summary>Forgets the removed containers that are too old, and those whose service has started or stopped
    /// since.</summary>
    public void Update(long now)
    {
        if (record.Removed.Count == 0) return;
        var present = record.Containers.Values.Where(container => container.Phase != ContainerPhase.Created)
            .ToLookup(ContainerRecords.GetServiceKey);
        foreach (var (id, removed) in record.Removed.ToList())
        {
            var isSuperseded = present[removed.GetServiceKey()].Any(other => other.PhaseSince >= removed.PhaseSince);
            if (isSuperseded || Math.Abs(now - removed.RemovedAt) >= KeptMs) record.Removed.Remove(id);
        }

        _series.IntersectWith(record.Removed.Keys);
    }

    private bool IsUnresolved(ContainerRecord container, long now, bool isPodman)
    {
        if (!container.MayBeService() || OutageRules.IsTakenAsMeant(container, now)) return false;
        if (container.HasFailed()) return true;
        // A short-lived `docker run --rm` container can be gone before Weir learns that it has no restart policy.
        if (container.IsUp() || container.Kind != OwnerKind.Compose) return false;
        // A failed start has no event, so a created container may have failed unnoticed.
        if (container.Phase == ContainerPhase.Created) return record.Expects(container);
        return isPodman ? container.ExitReason == "crashed" : ServiceRoles.HasEndedByItself(record, container);
    }
}
