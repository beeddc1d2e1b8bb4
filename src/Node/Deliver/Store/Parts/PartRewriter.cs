using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Replaces parts by blocks with all or some of their lines. It builds each block outside the store's lock.
/// Not thread-safe.</summary>
internal sealed class PartRewriter(PartCatalog catalog) : IDisposable
{
    private readonly BlockBuilder _builder = new(catalog.LabelSets);

    /// <summary>Merges a segment into a block, or gives a block a new summary. A part without a readable line is kept,
    /// so that queries report the loss.</summary>
    /// <param name="keptFrom">Lines older than this time are omitted, in ns since the epoch.</param>
    public void Rebuild(StorePart part, long keptFrom = long.MinValue)
    {
        var block = Build(part, _ => true, keptFrom);
        try
        {
            if (block is not null || !part.HasLostLines) catalog.Replace(part, block, keptFrom);
        }
        catch (DatabaseException failure) when (failure.IsDamage && part is HeadSegment)
        {
            // Keep the segment. Its rows cannot be deleted, so a block would duplicate its lines.
        }

        if (part is HeadSegment { IsRemoved: false } segment) catalog.MarkUnmergeable(segment);
    }

    /// <summary>Keeps some streams of a part in the reserve, and removes the others.</summary>
    /// <param name="evictedUntil">See <see cref="PartCatalog.EvictedUntil"/>.</param>
    public void Evict(StorePart part, Func<StreamRow, bool> isKept, long keptFrom, long evictedUntil = 0)
    {
        catalog.Seal(part);
        var keepsLines = part.Newest >= keptFrom && catalog.ReadLabels(part).Streams.Any(isKept);
        var block = keepsLines ? Build(part, isKept, keptFrom) : null;
        block?.IsReserved = true;
        try
        {
            catalog.Replace(part, block, evictedUntil);
        }
        catch (DatabaseException failure) when (failure.IsDamage && block is not null)
        {
            catalog.Replace(part, null, evictedUntil);
        }
    }

    /// <summary>Replaces several blocks with one. Changes nothing if one of them turns out to be damaged.</summary>
    public void Join(StoreBlock[] blocks)
    {
        using var lines = ReadLines(blocks, _ => true);
        if (blocks.Any(block => block.HasLostLines)) return;
        catalog.Join(blocks, _builder.Build(lines, blocks, long.MinValue));
    }

    public void Dispose() => _builder.Dispose();

    /// <summary>Reads the lines with a temporary reader, so that its buffers return to the pool for the builder to
    /// reuse.</summary>
    private PooledBytes ReadLines(IEnumerable<StorePart> parts, Func<StreamRow, bool> isKept)
    {
        using var reader = new PartReader(catalog);
        var lines = new PooledBytes();
        foreach (var part in parts) lines.Append(reader.ReadLines(part, isKept));
        return lines;
    }

    private StoreBlock? Build(StorePart part, Func<StreamRow, bool> isKept, long keptFrom)
    {
        catalog.Seal(part);
        using var lines = ReadLines([part], isKept);
        var isBuilt = false;
        try
        {
            var block = _builder.Build(lines, [part], keptFrom);
            isBuilt = true;
            return block;
        }
        finally
        {
            // If the build has failed, as from a bug or a lack of memory, mark the segment so that the restarted loop
            // skips it.
            if (!isBuilt && part is HeadSegment segment) catalog.MarkUnmergeable(segment);
        }
    }
}
