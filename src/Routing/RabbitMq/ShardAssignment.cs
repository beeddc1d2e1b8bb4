namespace Weir.Routing.RabbitMq;

/// <summary>Which writer should own a shard. Nodes that know the same writers get the same result.</summary>
public static class ShardAssignment
{
    /// <summary>Assigns shards by rendezvous hashing, so that a writer that joins or leaves moves few shards of other
    /// writers. No writer gets more than the number of shards divided by the number of writers, rounded up. If the
    /// writer with the highest score for a shard already has that many, the next one gets the shard.</summary>
    /// <param name="writers">Ids of the live writers, without duplicates.</param>
    /// <returns>The owner of each shard, by its number; empty when there is no writer.</returns>
    public static IReadOnlyList<string> OwnersOf(string destination, int shards, IReadOnlyCollection<string> writers)
    {
        if (writers.Count == 0) return [];
        var share = (shards + writers.Count - 1) / writers.Count;
        var room = writers.ToDictionary(writer => writer, _ => share, StringComparer.Ordinal);
        var owners = new string[shards];
        for (var shard = 0; shard < shards; shard++)
        {
            owners[shard] = Best(writers.Where(writer => room[writer] > 0), $"{destination}.{shard}");
            room[owners[shard]]--;
        }

        return owners;
    }

    // Returns the writer with the highest score. Ties go to the first name, whatever the order of the list.
    private static string Best(IEnumerable<string> writers, string shard) => writers
        .OrderByDescending(writer => ShardHash.Score(writer, shard)).ThenBy(writer => writer, StringComparer.Ordinal)
        .First();
}
