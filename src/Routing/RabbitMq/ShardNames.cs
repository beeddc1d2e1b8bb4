using System.Text;
using Weir.Protocol.Checksums;

namespace Weir.Routing.RabbitMq;

/// <summary>The names of a cluster's queues.</summary>
/// <param name="cluster">Name of the cluster, which begins every queue name so that several clusters can share a
/// broker. It consists of letters, digits, <c>-</c> and <c>_</c>.</param>
public sealed class ShardNames(string cluster)
{
    /// <summary>Version of the queues' arguments. A queue keeps the arguments that it was declared with, so other
    /// arguments need other names.</summary>
    private const string Generation = ".v2";

    /// <summary>The longest part of a queue's name. Brokers allow 255 bytes in all. A longer part is truncated, and
    /// gets a hash to keep it unique.</summary>
    private const int TextBytesMax = 60;

    // Only the names of parked queues contain this character, because Text removes it from all other name parts.
    private const char TenantSign = '#';

    /// <summary>The queue for the fragments of a destination (the id of its <c>loki.write</c>) in one shard.</summary>
    public string Shard(string destination, int shard) => $"{Prefix}.{Text(destination)}.{shard}";

    /// <summary>The shard's index queue. Its messages, called notes, say which lane uses which parked queue (see
    /// <see cref="LaneParking"/>).</summary>
    public string ParkedIndex(string destination, int shard) => $"{Shard(destination, shard)}.parked";

    /// <summary>A queue for parked fragments. A note in the index says which lane uses it.</summary>
    /// <param name="number">The queue's number, starting at 1.</param>
    public string Parked(string destination, int shard, int number) => $"{ParkedIndex(destination, shard)}#{number}";

    /// <summary>The queue, named after its lane, in which a lane of the shard can still be parked.</summary>
    public string Parked(string destination, int shard, string endpoint, string tenant) =>
        $"{ParkedIndex(destination, shard)}.{Text(endpoint)}{TenantSign}{Text(tenant)}";

    /// <summary>Whether the queue holds the parked fragments of a lane.</summary>
    public bool IsParked(string queue) => queue.Contains(TenantSign);

    public string DeadLetters(string destination) => $"{Prefix}.{Text(destination)}.deadletters";

    /// <summary>The queue for all messages that reached the broker's delivery limit.</summary>
    public string GivenUp => $"{Prefix}.givenup";

    /// <summary>A queue that stays empty, and whose length limit records the cluster's number of shards.</summary>
    public string ShardCount => $"{Prefix}.shards";

    private string Prefix => cluster + Generation;

    /// <summary>Returns the name of a queue without the version. Such a queue can still hold messages.</summary>
    public string FormerOf(string queue) => cluster + queue[Prefix.Length..];

    /// <summary>Converts a name to a safe part of a queue name. If characters are removed or the name is truncated, a
    /// hash of the whole name is appended.</summary>
    private static string Text(string text)
    {
        var kept = new StringBuilder(text.Length);
        foreach (var letter in text)
            if (char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or ':' or '/') kept.Append(letter);
        if (kept.Length == text.Length && kept.Length <= TextBytesMax) return text;
        kept.Length = Math.Min(kept.Length, TextBytesMax);
        return $"{kept}~{Crc32C.Of(Encoding.UTF8.GetBytes(text)):x8}";
    }
}
