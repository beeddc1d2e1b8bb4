using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.RabbitMq;

/// <summary>The state of a shard that this node owns.</summary>
/// <param name="InHandBytes">Compressed bytes of the unfinished fragments.</param>
internal sealed record ShardStatus(OwnedShard Shard, long InHandBytes, IReadOnlyList<LaneStatus> Lanes);
