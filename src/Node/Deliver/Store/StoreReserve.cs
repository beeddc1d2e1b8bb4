using Weir.Node.Deliver.Store.Parts;

namespace Weir.Node.Deliver.Store;

/// <summary>A view of the reserve: the parts that keep only the lines of small services. It selects what to evict or
/// join, but changes no part.</summary>
/// <param name="parts">All parts of the store, in their order of arrival.</param>
internal sealed class StoreReserve(PartCatalog catalog, List<StorePart> parts)
{
    /// <summary>Small blocks of the reserve are joined while the result is at most an eighth of a full block. During a
    /// log storm, eviction leaves only a few lines of each block.</summary>
    private const int JoinedPerBlock = 8;

    private readonly List<StorePart> _reserved = parts.FindAll(part => part.IsReserved);

    public bool IsOverfull => Bytes > catalog.Limits.ReservedBytesMax || Streams.Count > catalog.Limits.StreamsMax;

    private long Bytes => _reserved.Sum(part => part.Bytes);

    private List<KnownStream> Streams =>
        field ??= [.. catalog.ListStreams().OfBlocks.Where(stream => stream.Reserved is not null)];

    /// <summary>Finds the oldest block with one of these streams, among the blocks that keep only the lines of small
    /// services. The search resumes where the previous one for these streams ended, so it reads few blocks.</summary>
    public StorePart? FindOldest(HashSet<StreamRow> wanted)
    {
        var streams = Streams.FindAll(stream => wanted.Contains(stream.Row));
        if (streams.Count == 0) return null;
        var firstPush = streams.Min(stream => stream.Reserved!.FirstPush);
        var oldest = _reserved.Find(part =>
            part is StoreBlock && part.LastPush >= firstPush && wanted.Overlaps(catalog.ReadLabels(part).Streams));
        foreach (var stream in streams)
        {
            if (oldest is null) stream.Reserved = null; // no readable block has the stream any more
            else stream.Reserved!.FirstPush = Math.Max(stream.Reserved.FirstPush, oldest.FirstPush);
        }

        return oldest;
    }

    /// <summary>Two consecutive blocks of a tenant that are worth joining.</summary>
    public StoreBlock[]? FindSmallPair()
    {
        var bytesMax = catalog.Limits.BlockBytes / JoinedPerBlock;
        var previous = new Dictionary<string, StoreBlock>(StringComparer.Ordinal);
        foreach (var part in parts)
        {
            previous.Remove(part.Tenant, out var earlier);
            if (part is not StoreBlock { IsReserved: true, HasLostLines: false } block) continue;
            if (earlier is not null && earlier.Unpacked + block.Unpacked <= bytesMax) return [earlier, block];
            previous[part.Tenant] = block;
        }

        return null;
    }

    /// <summary>Lists the streams that have to shrink for the reserve to fit: the largest streams of the largest
    /// services.</summary>
    public HashSet<StreamRow> ListLargest()
    {
        // A reserve that has too many streams, and not too many bytes, shrinks the services with the most streams.
        var countsBytes = Bytes > catalog.Limits.ReservedBytesMax;
        var total = countsBytes ? catalog.Limits.ReservedBytesMax : catalog.Limits.StreamsMax;
        long GetSize(KnownStream stream) => countsBytes ? stream.Reserved!.Bytes : 1;

        var services = Streams.GroupBy(stream => stream.Row.ServiceKey).ToList();
        var serviceMax = FindCap(services.Select(service => service.Sum(GetSize)), total);
        var largest = new HashSet<StreamRow>();
        foreach (var service in services)
        {
            var streamMax = FindCap(service.Select(GetSize), serviceMax);
            largest.UnionWith(service.Where(stream => GetSize(stream) > streamMax).Select(stream => stream.Row));
        }

        return largest;
    }

    /// <summary>Returns the cap to which the largest sizes must shrink so that all of them fit the total.</summary>
    private static long FindCap(IEnumerable<long> sizes, long total)
    {
        long[] sorted = [.. sizes.Order()];
        for (var i = 0; i < sorted.Length; i++)
        {
            var share = total / (sorted.Length - i);
            if (sorted[i] > share) return share;
            total -= sorted[i];
        }

        return long.MaxValue;
    }
}
