using Weir.Node.Store.Parts;

namespace Weir.Node.Store;

/// <summary>Keeps the store within its budget. The oldest part goes first, but the lines of its small services stay in
/// the <see cref="StoreReserve"/>. Not thread-safe.</summary>
internal sealed class StoreEviction(PartCatalog catalog, ShortHistory shortHistory)
{
    // By tenant, the last push that the weights include.
    private readonly Dictionary<string, long> _weighed = new(StringComparer.Ordinal);

    /// <summary>Created at the first eviction, when it is known how much content fits beside SQLite's own pages.
    /// </summary>
    private StreamWeights Weights => field ??= new(Math.Clamp(catalog.Bytes, 1, catalog.Limits.UsedBytesMax));

    /// <summary>From when no line is missing after a part's eviction. A line from the future says nothing about that.
    /// </summary>
    public static long GetEnd(StorePart part, long now) =>
        part.Newest <= now ? part.Newest + 1 : Math.Min(part.Oldest, now);

    /// <summary>Evicts from one part, or joins two reserved blocks.</summary>
    /// <param name="now">ns since the epoch.</param>
    /// <returns>False if there was nothing to do.</returns>
    public bool TryStep(List<StorePart> parts, Func<PartRewriter> getRewriter, long now)
    {
        var reserve = new StoreReserve(catalog, parts);
        if (reserve.FindSmallPair() is { } pair)
        {
            getRewriter().Join(pair);
            return true;
        }

        if (catalog.Measure().Excess <= 0) return false;
        Weigh(parts);
        if (reserve.Bytes > catalog.Limits.ReservedBytesMax)
        {
            var largest = reserve.ListLargest();
            // A damaged block takes space without having any stream.
            var part = reserve.FindOldest(largest) ?? parts.First(other => other.IsReserved);
            Evict(part, stream => largest.Count == 0 || largest.Contains(stream), getRewriter(), now);
            return true;
        }

        var oldest = parts.Where(part => !part.IsReserved).MinBy(part => part.LastPush);
        if (oldest is null) return false;
        var heavy = catalog.ListStreams(oldest).Where(Weights.IsHeavy).ToHashSet();
        if (heavy.Count == 0 && oldest is StoreBlock { IsUnreadable: false } block) catalog.MoveToReserve(block);
        // A stream that has become heavy loses its reserved lines first, so that its history has no gap.
        else Evict(reserve.FindOldest(heavy) ?? oldest, heavy.Contains, getRewriter(), now);
        return true;
    }

    private void Evict(StorePart part, Func<StreamRow, bool> isEvicted, PartRewriter rewriter, long now)
    {
        var evicted = catalog.ListStreams(part).Where(isEvicted).ToList();
        rewriter.Evict(part, stream => !isEvicted(stream), now - StoreLimits.ReservedAgeMax, GetEnd(part, now));
        foreach (var stream in evicted)
            shortHistory.NoteEviction(stream, part.Newest, Weights.Heaviest ?? stream, now);
    }

    /// <summary>Weights are not stored. After a start, they follow from the parts in their order of arrival.</summary>
    private void Weigh(List<StorePart> parts)
    {
        foreach (var part in parts)
        {
            if (part.IsReserved || part is HeadSegment { State: not SegmentState.Unmergeable }) continue;
            if (part.LastPush <= _weighed.GetValueOrDefault(part.Tenant)) continue;
            _weighed[part.Tenant] = part.LastPush;
            foreach (var (stream, bytes) in StoreReserve.ListShares(catalog, part)) Weights.Add(stream, bytes);
            if (Weights.IsRoundOver) Weights.Classify(catalog.ListStreams());
        }

        if (Weights.Heaviest is null) Weights.Classify(catalog.ListStreams());
    }
}
