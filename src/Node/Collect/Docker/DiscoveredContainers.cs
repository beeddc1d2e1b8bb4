using Docker.DotNet.Models;
using Weir.Routing.Pipeline.Discovery;

namespace Weir.Node.Collect.Docker;

/// <summary>Decides which containers are targets, and until when. It does no I/O, and is not thread-safe.</summary>
/// <remarks>Alloy removes a container at the first listing in which it is not running, so it never sees one that lived
/// between two listings. Here, a container is a target from its creation, so that the log reader is ready when it
/// starts. It stays a target for <see cref="StoppedHold"/> after it stops, even if it is removed. That is longer than a
/// target needs to reach the reader, which then reads the log to its end by itself. Containers that stopped before
/// discovery began are targets for the same time, so that their unread lines can be fetched. The targets of a container
/// that is not running have the mark of <see cref="StoppedTargets"/>.</remarks>
public sealed class DiscoveredContainers
{
    /// <summary>How long a container stays a target after it stopped.</summary>
    public static readonly TimeSpan StoppedHold = TimeSpan.FromSeconds(30);

    /// <summary>How long a container that was created and not started stays a target.</summary>
    public static readonly TimeSpan CreatedHold = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<string, Known> _known = new(StringComparer.Ordinal);

    /// <summary>Containers that are targets now.</summary>
    public int Count { get; private set; }

    /// <summary>The targets, ordered by container id. The list is a new object only after a change.</summary>
    public IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; private set; } = [];

    /// <summary>When the next target expires, or null if none is due to expire.</summary>
    public DateTimeOffset? NextExpiry => _known.Values.Min(known => known.Expired ? null : known.Until);

    /// <summary>Updates the targets from the engine's listing of some or all containers.</summary>
    /// <param name="asked">The ids that were requested, or null for all. Requested containers that are not in
    /// <paramref name="listed"/> are gone.</param>
    /// <param name="targetsOf">The targets of a container.</param>
    public void Refresh(
        IReadOnlySet<string>? asked, IReadOnlyList<ContainerListResponse> listed,
        Func<ContainerListResponse, IReadOnlyList<IReadOnlyDictionary<string, string>>> targetsOf,
        DateTimeOffset now)
    {
        var changed = false;
        var present = new HashSet<string>(StringComparer.Ordinal);
        foreach (var container in listed)
        {
            present.Add(container.ID);
            changed |= Take(container, targetsOf, now);
        }

        List<string>? forgotten = null;
        foreach (var (id, known) in _known)
        {
            if (!present.Contains(id) && (asked is null || asked.Contains(id)))
            {
                known.Exists = false;
                changed |= known.TryStop(now);
            }

            if (!known.Expired && known.Until <= now)
            {
                known.Expired = true;
                changed = true;
            }

            if (known is { Expired: true, Exists: false }) (forgotten ??= []).Add(id);
        }

        foreach (var id in forgotten ?? []) _known.Remove(id);
        if (changed) CollectTargets();
    }

    /// <summary>Removes the targets that have expired.</summary>
    public void Expire(DateTimeOffset now) => Refresh(new HashSet<string>(), [], _ => [], now);

    /// <summary>Records that a stopped container has started. It becomes a target again, even if it exits before the
    /// next listing.</summary>
    internal void NoteStarted(string id, DateTimeOffset now)
    {
        if (!_known.TryGetValue(id, out var known) || known.Until is null) return;
        known.Until = now + StoppedHold;
        if (!known.Expired) return;
        known.Expired = false;
        CollectTargets();
    }

    /// <summary>Lists the stopped containers whose targets have expired.</summary>
    internal IEnumerable<string> ListExpired() => _known.Where(pair => pair.Value.Expired).Select(pair => pair.Key);

    /// <summary>Records when a stopped container's last run ended. If that reveals a missed start, the container
    /// becomes a target again.</summary>
    internal void NoteFinished(string id, DateTimeOffset finished, DateTimeOffset now)
    {
        if (finished > _known.GetValueOrDefault(id)?.Until - StoppedHold) NoteStarted(id, now);
    }

    /// <summary>Lists the containers that had stopped before a listing could show their ports.</summary>
    internal IEnumerable<string> ListWithoutPorts() =>
        _known.Where(pair => pair.Value.LacksPorts && !pair.Value.Expired).Select(pair => pair.Key);

    /// <summary>Adds the inspected ports to a stopped container's targets, so that relabel rules that select by port
    /// keep it and its log is read.</summary>
    /// <param name="details">Null if it could not be inspected.</param>
    internal void AddPorts(string id, ContainerDetails? details)
    {
        if (!_known.TryGetValue(id, out var known) || !known.LacksPorts) return;
        known.LacksPorts = false;
        if (details is null || !InspectedTargets.HasPorts(details)) return;
        known.Targets = [.. known.Targets.SelectMany(target => InspectedTargets.Complete(target, details))];
        CollectTargets();
    }

    private void CollectTargets()
    {
        Targets =
        [
            .. _known.Values.Where(known => !known.Expired)
                .SelectMany(known => known.IsRunning ? known.Targets : known.Targets.Select(StoppedTargets.Mark)),
        ];
        Count = _known.Values.Count(known => !known.Expired);
    }

    private bool Take(
        ContainerListResponse container,
        Func<ContainerListResponse, IReadOnlyList<IReadOnlyDictionary<string, string>>> targetsOf,
        DateTimeOffset now)
    {
        var before = _known.GetValueOrDefault(container.ID);
        if (!container.IsRunning() && before is { Ran: true })
        {
            // Keep the labels from when it ran. Without its addresses, it would look like a different target.
            return before.TryStop(now);
        }

        var targets = targetsOf(container);
        DateTimeOffset? until = container.IsRunning() ? null
            : container.State == "created" ? container.Created.ToMoment() + CreatedHold
            : before?.Until ?? now + StoppedHold;
        var same = before is { Expired: false } && Same(before.Targets, targets);
        _known[container.ID] = new Known
        {
            Targets = same ? before!.Targets : targets,
            Ran = container.State != "created",
            LacksPorts = !container.IsRunning() && container.State != "created"
                && targets.All(InspectedTargets.IsIncomplete),
            Until = until,
            Expired = until <= now,
        };
        return !same || before!.IsRunning != container.IsRunning();
    }

    private static bool Same(
        IReadOnlyList<IReadOnlyDictionary<string, string>> one,
        IReadOnlyList<IReadOnlyDictionary<string, string>> other) =>
        one.Count == other.Count && one.Zip(other).All(pair =>
            pair.First.Count == pair.Second.Count
            && pair.First.All(label => pair.Second.TryGetValue(label.Key, out var value) && value == label.Value));

    private sealed class Known
    {
        public required IReadOnlyList<IReadOnlyDictionary<string, string>> Targets { get; set; }

        public bool LacksPorts { get; set; }

        /// <summary>Whether the container is running or has ever run.</summary>
        public required bool Ran { get; init; }

        /// <summary>When the container stops being a target. Null while it is running.</summary>
        public DateTimeOffset? Until { get; set; }

        public bool Expired { get; set; }

        public bool Exists { get; set; } = true;

        public bool IsRunning => Until is null;

        /// <returns>False if the container was not running.</returns>
        public bool TryStop(DateTimeOffset now)
        {
            if (!IsRunning) return false;
            Until = now + StoppedHold;
            return true;
        }
    }
}
