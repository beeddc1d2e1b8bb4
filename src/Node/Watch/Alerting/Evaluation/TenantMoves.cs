using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Notices that the hosts now send a counter's streams under another tenant, so that the former tenant is not
/// reported as silent. It changes only the streams of the counter's record.</summary>
internal static class TenantMoves
{
    private const int StreamsMax = 256;

    /// <summary>How often a stream may change its tenant, which allows for a move, its rollback and a second attempt.
    /// After more changes, both tenants are assumed to have a stream with these labels.</summary>
    private const int MovesMax = 3;

    /// <param name="streams">Two hashes for each stream: one of all its labels, and one without the tenant
    /// label.</param>
    public static void Note(
        CounterRecord record, string node, IReadOnlyList<ulong> streams, string tenant, long now, long windowMs)
    {
        var nodeHash = StreamHashes.Hash(node);
        for (var i = 0; i + 1 < Math.Min(streams.Count, 2 * CountLimits.StreamsMax); i += 2)
        {
            var (all, withoutTenant) = (nodeHash ^ streams[i], nodeHash ^ streams[i + 1]);
            var isRelabelled = !record.Streams.ContainsKey(all) && record.Streams.ContainsKey(withoutTenant);
            Note(record, isRelabelled ? withoutTenant : all, tenant, now, windowMs);
        }
    }

    /// <summary>Whether all streams that the tenant had in its last window have moved.</summary>
    public static bool HasLeft(CounterRecord record, string tenant, long windowMs)
    {
        var (movedAt, stayedAt) = (0L, 0L);
        foreach (var stream in record.Streams.Values)
        {
            if (stream.Tenant == tenant) stayedAt = Math.Max(stayedAt, stream.SeenAt);
            else if (stream.FormerTenant != tenant) continue;
            else if (stream.Moves > MovesMax) stayedAt = Math.Max(stayedAt, stream.FormerSeenAt);
            else movedAt = Math.Max(movedAt, stream.FormerSeenAt);
        }

        return movedAt > 0 && movedAt - stayedAt > windowMs;
    }

    private static void Note(CounterRecord record, ulong hash, string tenant, long now, long windowMs)
    {
        if (!record.Streams.TryGetValue(hash, out var stream))
        {
            if (record.Streams.Count >= StreamsMax)
            {
                var (oldest, idle) = record.Streams.MinBy(one => one.Value.SeenAt);
                if (now - idle.SeenAt <= windowMs) return;
                record.Streams.Remove(oldest);
            }

            record.Streams[hash] = stream = new StreamRecord { Tenant = tenant };
        }

        if (stream.Tenant != tenant)
        {
            stream.FormerTenant = stream.Tenant;
            stream.FormerSeenAt = stream.SeenAt;
            stream.Moves = Math.Min(stream.Moves, MovesMax) + 1;
            stream.Tenant = tenant;
        }

        stream.SeenAt = now;
    }
}
