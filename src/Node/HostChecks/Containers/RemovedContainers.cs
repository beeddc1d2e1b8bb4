using Weir.Node.Docker;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.HostChecks.Containers;

/// <summary>Remembers the containers that were removed without a planned stop or a success, and tells a prune from
/// a removal on purpose. It has no I/O and no clock. One caller at a time.</summary>
/// <remarks>Docker's event for a prune names no container. It follows the events for the removals.</remarks>
internal sealed class RemovedContainers(EngineRecord record)
{
    /// <summary>How long a pruned container keeps its trouble.</summary>
    private const long PrunedMs = TimeSpan.MillisecondsPerHour;

    /// <summary>The evaluator has learned of the removal by then.</summary>
    private const long KeptMs = PrunedMs + 10 * TimeSpan.MillisecondsPerMinute;

    /// <summary>Between two removals of one prune.</summary>
    private const long RemovalGapMsMax = 5000;

    /// <summary>A prune reports itself at once after its last removal. The next command of a script takes longer.
    /// </summary>
    private const long PruneGapNsMax = 10 * UnixNanoseconds.PerMillisecond;

    private const int RemovedMax = 256;

    /// <summary>The ids in the latest series of removals.</summary>
    private readonly HashSet<string> _series = [];

    private long _lastRemovalAt;
    private long _lastRemovalNs;

    /// <summary>Until then, the removal of a failed container can turn out to be a prune; 0 if none can.</summary>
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
        // After a start of Weir, the list shows a removal before its event is replayed.
        if (!record.Removed.TryGetValue(id, out var removed)) return;
        removed.RemovedAt = at;
        _series.Add(id);
    }

    public void TakePrune(Message prune, long at)
    {
        // A container that has written nothing frees no bytes.
        var hasRemoved = prune.FindAttribute("reclaimed") is not (null or "0")
            || prune.TimeNano - _lastRemovalNs <= PruneGapNsMax;
        if (hasRemoved && at <= UndecidedUntil)
        {
            foreach (var id in _series) record.Removed.GetValueOrDefault(id)?.IsPruned = true;
        }

        _series.Clear();
    }

    /// <summary>Forgets those that are too old, and those whose service has started or stopped since.</summary>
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
        // A brief `docker run --rm` can be gone before its lack of a restart policy is known.
        if (container.IsUp() || container.Kind != OwnerKind.Compose) return false;
        // A start that fails has no event, so a created container may have failed unseen.
        if (container.Phase == ContainerPhase.Created) return record.Expects(container);
        return isPodman ? container.ExitReason == "crashed" : ServiceRoles.HasEndedByItself(record, container);
    }
}
