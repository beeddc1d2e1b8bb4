using Weir.Protocol.Fragments;

namespace Weir.Routing.RabbitMq;

/// <summary>Decides what to do with messages that the broker removed from their queue because they reached its delivery
/// limit.</summary>
/// <param name="shards">Number of shards of each destination; the same on all nodes.</param>
public sealed class GivenUpFragments(ShardNames names, int shards)
{
    /// <summary>Returns the queue to which a message goes back, and the message to publish there. A fragment is marked
    /// as possibly sent.</summary>
    /// <returns>Null if the message is no longer needed.</returns>
    public (string Queue, ReadOnlyMemory<byte> Message)? ReturnOf(string queue, ReadOnlyMemory<byte> message)
    {
        if (!FragmentMessage.TryRead(message, out var fragment, out _)) return (queue, message);
        var (fields, isNote) = (fragment.Fields, fragment.Payload.Length == 0);
        var isParked = names.IsParked(queue);
        // A message without a payload is a control message. If it comes from a parked queue (the separate queue of a
        // stalled lane), it is an end marker, and is dropped. Otherwise it is a note from the index of those queues,
        // and goes back.
        if (isNote) return isParked ? null : (queue, message);
        // Return a parked fragment to the shard's queue, because its lane may no longer be parked, and then nothing
        // reads the parked queue.
        if (isParked)
        {
            var shard = ShardHash.ShardOf(fields.Node, fields.Tenant, fields.Partition, shards);
            (queue, fields) = (names.Shard(fields.Destination, shard), fields with { Parking = "" });
        }

        return (queue, FragmentMessage.Write(
            fragment.Header, fields with { IsResent = true }, fragment.Payload.Span));
    }
}
