using System.Buffers.Text;
using System.Globalization;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Places writer actors with Akka.Cluster.Sharding. The shard id is the slot's number, which depends only on
/// the host and the partition. The actors for all endpoints and tenants of a host's partition are therefore on one
/// writer.</summary>
/// <param name="own">The node's own actor system. It runs stand-ins, which serve a slot while the cluster names no
/// owner.</param>
internal sealed class ShardedSlots(ActorSystem own, Func<WriterActorParts> parts) : ISlotPlacement
{
    /// <summary>The name from which Akka derives the paths of the region and its coordinator.</summary>
    public const string TypeName = "writer";

    /// <summary>The maximum number of shards that move at once when a writer joins. When a shard moves, each of its
    /// lanes has to make one extra offer.</summary>
    private const int MovesMax = 16;

    private volatile IActorRef? _region;

    /// <summary>Starts this writer's part of the sharding.</summary>
    /// <returns>Its region, for <see cref="Use"/>.</returns>
    public IActorRef Start(ActorSystem cluster)
    {
        var shared = parts();
        return ClusterSharding.Get(cluster).Start(
            TypeName,
            id => WriterActor.CreateProps(shared, () => shared.Intake.Open(KeyOf(id))),
            ClusterShardingSettings.Create(cluster), new Extractor(),
            ShardAllocationStrategy.LeastShardAllocationStrategy(MovesMax, relativeLimit: 1),
            new WriterActor.HandOver());
    }

    /// <param name="region">Null while this writer is not a member of a cluster, so that lookups return at
    /// once.</param>
    public void Use(IActorRef? region) => _region = region;

    public async ValueTask<string?> LocateAsync(SlotKey key, CancellationToken cancel)
    {
        if (_region is not { } region) return null;
        try
        {
            var owner = (await region.Ask<SlotLocated>(key.ToQuestion(), WriterLimits.LocateWithin, cancel)).Address;
            return owner.Length == 0 || owner == parts().Address ? null : owner;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    public void StandIn(Slot slot) =>
        own.ActorOf(WriterActor.CreateProps(parts(), () => slot, WriterLimits.StandInFor));

    private static SlotKey KeyOf(string entity) =>
        SlotKey.Of(LocateSlot.Parser.ParseFrom(Base64Url.DecodeFromChars(entity)));

    private sealed class Extractor : IMessageExtractor
    {
        public string? EntityId(object message) =>
            message is LocateSlot asked ? Base64Url.EncodeToString(asked.ToByteArray()) : null;

        public object EntityMessage(object message) => message;

        public string? ShardId(object message) => EntityId(message) is { } entity ? ShardId(entity) : null;

        public string ShardId(string entityId, object? messageHint = null) =>
            KeyOf(entityId).Slot.ToString(CultureInfo.InvariantCulture);
    }
}
