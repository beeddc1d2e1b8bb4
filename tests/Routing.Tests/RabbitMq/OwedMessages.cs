using Weir.Protocol.Fragments;
using Weir.Routing.RabbitMq;

namespace Weir.Routing.Tests.RabbitMq;

/// <summary>What somebody still has to do something about.</summary>
internal static class OwedMessages
{
    /// <summary>What a former owner parked too late, not knowing that it had lost the shard, is nobody's: its parking
    /// has no note, and its shard had it again. Nor is a note of a queue that is free.</summary>
    public static int Count(MemoryBroker broker, ShardNames names, string destination, int shards, string queue)
    {
        if (queue == names.DeadLetters(destination)) return 0;
        if (queue.EndsWith(".parked", StringComparison.Ordinal)) return ParkingsOf(broker, queue).Count();
        var noted = Enumerable.Range(0, shards)
            .SelectMany(shard => ParkingsOf(broker, names.ParkedIndex(destination, shard))).ToHashSet();
        return broker.Messages(queue)
            .Select(message => FragmentMessage.TryRead(message, out var read, out _) ? read.Fields.Parking : "")
            .Count(parking => parking.Length == 0 || noted.Contains(parking));
    }

    private static IEnumerable<string> ParkingsOf(MemoryBroker broker, string index) => broker.Messages(index)
        .Select(message => ParkingNote.TryRead(message, out var note) ? note.Parking : "")
        .Where(parking => parking.Length > 0);
}
