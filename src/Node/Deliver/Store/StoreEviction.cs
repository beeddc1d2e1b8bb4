using Weir.Node.Deliver.Store.Parts;

namespace Weir.Node.Deliver.Store;

/// <summary>Keeps the store within its budget. The oldest part is evicted first, but the lines of its small services
/// stay in the <see cref="StoreReserve"/>. Not thread-safe.</summary>
internal sealed class StoreEviction(PartCatalog catalog, ShortHistory shortHistory)
{
    /// <summary>The number of streams whose labels one step reads to compute the weights after a start. That takes
    /// about as long as one merge.</summary>
    private const int WeighedPerStepMax = 20_000;

    // By tenant, the id of the last push that the stream weights include.
    private readonly Dictionary<string, long> _weighed = new(StringComparer.Ordinal);

    /// <summary>The weights of the streams. They are created at the first eviction, when it is known how much content
    /// fits beside SQLite's own pages.</summary>
    private StreamWeights Weights =>
        field ??= new(Math.Clamp(catalog.Bytes, 1, catalog.Limits.UsedBytesMax), 2 * catalog.Limits.StreamsMax);

    /// <summary>Returns the time from which no line is missing after a part's eviction. Timestamps in the future are
    /// disregarded.</summary>
    public static long GetEnd(StorePart part, long now) =>
        part.Newest <= now ? part.Newest + 1 : Math.Min(part.Oldest, now);

    /// <summary>Evicts lines from one part, or first adds some parts to the stream weights.</summary>
    /// <param name="now">The current time, in ns since the epoch.</param>
    /// <returns>False if there was nothing to do.</returns>
    public bool TryStep(List<StorePart> parts, Func<PartRewriter> getRewriter, long now)
    {
        if (catalog.Measure().Excess <= 0) return false;
        if (!TryWeighAll(parts)) return true;
        var reserve = new StoreReserve(catalog, parts);
        if (reserve.IsOverfull)
        {
            var largest = reserve.ListLargest();
            // If no stream is too large, evict the oldest reserved part, because a damaged block takes space without
            // having any stream.
            var part = largest.Count == 0 ? parts.First(other => other.IsReserved) : reserve.FindOldest(largest);
            if (part is not null)
                Evict(part, stream => largest.Count == 0 || largest.Contains(stream), getRewriter(), now);
            return true;
        }

        var oldest = parts.Where(part => !part.IsReserved).MinBy(part => part.LastPush);
        if (oldest is null) return false;
        var heavy = catalog.ReadLabels(oldest).Streams
            .Where(stream => (IsWeighed(oldest) || Weights.Has(stream)) && Weights.IsHeavy(stream)).ToHashSet();
        if (heavy.Count == 0 && oldest is StoreBlock { IsUnreadable: false } block) catalog.MoveToReserve(block);
        // If the reserve has older lines of these heavy streams, from when they were small, evict those first.
        // Otherwise the streams' history would have a gap.
        else Evict(reserve.FindOldest(heavy) ?? oldest, heavy.Contains, getRewriter(), now);
        return true;
    }

    private static bool IsWeighed(StorePart part) =>
        !part.IsReserved && part is not HeadSegment { State: not SegmentState.Unmergeable };

    private void Evict(StorePart part, Func<StreamRow, bool> isEvicted, PartRewriter rewriter, long now)
    {
        var evicted = catalog.ReadLabels(part).Streams.Where(isEvicted).Select(stream => stream.ServiceKey).ToList();
        rewriter.Evict(part, stream => !isEvicted(stream), now - StoreLimits.ReservedAgeMax, GetEnd(part, now));
        foreach (var service in evicted)
            shortHistory.NoteEviction(service, part.Newest, Weights.Heaviest ?? service, now);
    }

    /// <summary>Adds new parts to the weights. Weights are not stored, so after a start they are recomputed from the
    /// parts in their order of arrival.</summary>
    /// <returns>False if parts are left for the next step.</returns>
    private bool TryWeighAll(List<StorePart> parts)
    {
        var count = 0;
        foreach (var part in parts)
        {
            if (!IsWeighed(part) || part.LastPush <= _weighed.GetValueOrDefault(part.Tenant)) continue;
            if (count >= WeighedPerStepMax) return false;
            var labels = catalog.ReadLabels(part);
            _weighed[part.Tenant] = part.LastPush;
            count += labels.Streams.Length;
            foreach (var (stream, bytes) in labels.Streams.Zip(labels.Bytes)) Weights.Add(stream, bytes);
            if (Weights.IsRoundOver) Weights.Classify();
        }

        if (Weights.Heaviest is null) Weights.Classify();
        return true;
    }
}
