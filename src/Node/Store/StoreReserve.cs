using System.Runtime.InteropServices;
using Weir.Node.Store.Parts;

namespace Weir.Node.Store;

/// <summary>A view of the parts that have only the lines of small services. It chooses, and changes nothing.</summary>
/// <param name="parts">All parts of the store, in their order of arrival.</param>
internal sealed class StoreReserve(PartCatalog catalog, List<StorePart> parts)
{
    /// <summary>A storm leaves a few lines of each block. Such remains are joined up to this share of a block.
    /// </summary>
    private const int JoinedPerBlock = 8;

    private readonly List<StorePart> _reserved = parts.FindAll(part => part.IsReserved);

    public long Bytes => _reserved.Sum(part => part.Bytes);

    /// <summary>Divides the stored size of a part among its streams.</summary>
    public static IEnumerable<(StreamRow Stream, long Bytes)> ListShares(PartCatalog catalog, StorePart part)
    {
        var streams = catalog.ListStreams(part);
        if (part is not StoreBlock block) return streams.Select(stream => (stream, part.Bytes / streams.Length));
        var total = Math.Max(1, block.StreamBytes.Sum());
        return streams.Zip(block.StreamBytes, (stream, bytes) => (stream, (part.Bytes * bytes + total - 1) / total));
    }

    /// <summary>The oldest reserved part with one of these streams.</summary>
    public StorePart? FindOldest(HashSet<StreamRow> streams) =>
        _reserved.Find(part => streams.Overlaps(catalog.ListStreams(part)));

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

    /// <summary>The streams that have to shrink for the reserve to fit: the largest of the largest services.</summary>
    public HashSet<StreamRow> ListLargest()
    {
        var sizes = new Dictionary<StreamRow, long>();
        foreach (var (stream, bytes) in _reserved.SelectMany(part => ListShares(catalog, part)))
            CollectionsMarshal.GetValueRefOrAddDefault(sizes, stream, out _) += bytes;
        var services = sizes.Keys.GroupBy(stream => stream.ServiceKey, StringComparer.Ordinal).ToList();
        var serviceMax = FindCap(
            services.Select(service => service.Sum(stream => sizes[stream])), catalog.Limits.ReservedBytesMax);
        var largest = new HashSet<StreamRow>();
        foreach (var service in services)
        {
            var streamMax = FindCap(service.Select(stream => sizes[stream]), serviceMax);
            largest.UnionWith(service.Where(stream => sizes[stream] > streamMax));
        }

        return largest;
    }

    /// <summary>The size to which the largest have to shrink for all to fit a total.</summary>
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
