using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Reports a writer that is in no cluster, and writers that answer each other but do not stay in one cluster.
/// Its state outlives actor systems. Thread-safe.</summary>
/// <param name="actorPort">This writer's actor port.</param>
internal sealed class SplitWatch(int actorPort, TimeProvider time)
{
    /// <summary>A writer that has been in no cluster for this long is reported as isolated.</summary>
    public static readonly TimeSpan IsolatedAfter = TimeSpan.FromSeconds(30);

    /// <summary>Two writers that are still apart, or apart again, after this time are reported as split.</summary>
    public static readonly TimeSpan SplitAfter = TimeSpan.FromMinutes(2);

    /// <summary>A split has ended when two writers have reached each other for this long. With a closed port, a writer
    /// can join through a third one, but Akka finds it unreachable after about 8 s.</summary>
    public static readonly TimeSpan RepairedAfter = TimeSpan.FromSeconds(10);

    /// <summary>After this time in the same cluster, a peer is no longer watched. Until then, a relapse is reported at
    /// once.</summary>
    public static readonly TimeSpan SettledAfter = TimeSpan.FromMinutes(1);

    /// <summary>A peer that is silent for this long is partitioned or stopped, and is no longer watched. One lost
    /// answer is not enough.</summary>
    public static readonly TimeSpan BreakAfter = ClusterJoin.PauseMax * 3;

    private readonly Lock _gate = new();
    private readonly List<Peer> _peers = []; // writers not yet stably in this writer's cluster
    private long? _outsideSince = time.GetTimestamp();
    private DateTimeOffset _leftAt = time.GetUtcNow();
    private string _target = "";

    /// <summary>Returns the fault of an isolated or split writer. Null while this writer is in a cluster with all
    /// writers that answer it, or while the grace period lasts.</summary>
    public Fault? FindFault()
    {
        lock (_gate)
        {
            if (HasLasted(_outsideSince, IsolatedAfter))
                return FleetFaults.WriterIsolated.Create(_target).With("port", actorPort) with { Since = _leftAt };

            // Skip the peers that are in no cluster: they report that themselves.
            var split = _peers.Where(peer => peer.IsSplit && !IsSilent(peer))
                .Where(peer => !HasLasted(peer.TogetherSince, RepairedAfter))
                .Where(peer => !HasLasted(peer.OutsideSince, IsolatedAfter)).ToList();
            if (split.Count == 0) return null;
            var fault = FleetFaults.WritersSplit.Create(string.Join(", ", split.Select(peer => peer.Address)));
            return fault.With("port", actorPort) with { Since = split.Min(peer => peer.ApartAt) };
        }
    }

    /// <returns>The addresses of the writers that have to be asked regularly, even if they are members.</returns>
    public List<string> ListUnsettled()
    {
        lock (_gate) return [.. _peers.Where(peer => !IsSilent(peer)).Select(peer => peer.Address)];
    }

    /// <param name="count">The number of members in this writer's cluster; 0 if it is in none.</param>
    public void NoteMembers(int count)
    {
        lock (_gate)
        {
            if (count > 0)
            {
                _outsideSince = null;
                _target = "";
            }
            else if (_outsideSince is null)
            {
                _outsideSince = time.GetTimestamp();
                _leftAt = time.GetUtcNow();
            }
        }
    }

    /// <param name="seeds">The actor addresses at which this writer tries to join.</param>
    public void NoteJoin(IEnumerable<string> seeds)
    {
        lock (_gate) _target = string.Join(", ", seeds);
    }

    /// <summary>Records an introduction, regardless of which side called.</summary>
    /// <returns>True if this introduction starts the watch on the other writer.</returns>
    public bool NoteIntroduction(Introduction self, Introduction other)
    {
        if (other.Id == self.Id) return false;
        var now = time.GetTimestamp();
        var areTogether = ClusterChoice.AreTogether(self, other);
        lock (_gate)
        {
            _peers.RemoveAll(IsSilent);
            var peer = _peers.Find(known => known.Id == other.Id && known.Incarnation == other.Incarnation);
            var isNew = peer is null;
            if (peer is null)
            {
                if (areTogether) return false;
                peer = new Peer(other.Id, other.Incarnation, now, time.GetUtcNow());
                _peers.Add(peer);
            }

            peer.Address = other.Address;
            peer.HeardAt = now;
            var isReached = !self.Unreachable.Contains(other.Id) && !other.Unreachable.Contains(self.Id);
            peer.TogetherSince = areTogether && isReached ? peer.TogetherSince ?? now : null;
            peer.OutsideSince = other.Members.Count == 0 ? peer.OutsideSince ?? now : null;
            if (!areTogether && HasLasted(peer.ApartSince, SplitAfter)) peer.IsSplit = true;
            if (HasLasted(peer.TogetherSince, SettledAfter)) _peers.Remove(peer);
            return isNew;
        }
    }

    private bool IsSilent(Peer peer) => HasLasted(peer.HeardAt, BreakAfter);

    private bool HasLasted(long? since, TimeSpan duration) =>
        since is not null && time.GetElapsedTime(since.Value) >= duration;

    /// <summary>One process of another writer, from the first introduction in which the two were apart.</summary>
    private sealed record Peer(string Id, ulong Incarnation, long ApartSince, DateTimeOffset ApartAt)
    {
        public string Address { get; set; } = "";

        public long HeardAt { get; set; }

        public long? TogetherSince { get; set; }

        public long? OutsideSince { get; set; }

        public bool IsSplit { get; set; }
    }
}
