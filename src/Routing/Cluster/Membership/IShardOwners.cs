using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Cluster.Membership;

/// <summary>A shard that this node owns.</summary>
/// <param name="Ready">Fragments in the shard's queue that no node has received yet.</param>
/// <param name="Unacknowledged">Fragments that this node has received and not acknowledged.</param>
/// <param name="OldestAge">The age of the oldest unacknowledged fragment; zero if there is none.</param>
public sealed record OwnedShard(
    string Destination, int Shard, long Ready, long Unacknowledged, TimeSpan OldestAge, DateTimeOffset OwnedSince,
    int ParkedLanes)
{
    /// <summary>The number of dead letters of the whole destination. Only the owner of its first shard counts them;
    /// null otherwise.</summary>
    public long? DeadLetters { get; init; }
}

/// <summary>Lets operators inspect and control the shards of this node.</summary>
public interface IShardOwners
{
    IReadOnlyList<OwnedShard> Owned { get; }

    /// <summary>The lanes within the shards.</summary>
    IReadOnlyList<LaneStatus> Lanes { get; }

    /// <summary>Permanently removes the data of a lane whose endpoint is not configured from its parked queue (a
    /// RabbitMQ queue for the backlog of a stalled lane), and counts the data as dropped. If the call is cancelled, the
    /// remaining data stays.</summary>
    /// <param name="lane">The lane's id, from <see cref="LanePauses.IdOf(in Ports.LaneKey)"/>.</param>
    /// <returns>The number of discarded entries.</returns>
    ValueTask<long> DiscardAsync(string lane, CancellationToken cancel);

    /// <summary>Counts, for each destination, the shards for which the broker holds no queued, parked or unacknowledged
    /// data.</summary>
    ValueTask<IReadOnlyDictionary<string, int>> CountEmptyAsync(CancellationToken cancel);

    /// <summary>Gives back every shard that another live writer should own.</summary>
    /// <returns>The number of shards that were given back.</returns>
    int Rebalance();
}
