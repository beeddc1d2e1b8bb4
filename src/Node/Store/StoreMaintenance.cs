using Weir.Node.Platform.Http.Server;
using Weir.Node.Spool;
using Weir.Node.Store.Parts;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Store;

/// <summary>Merges, evicts, expires and shrinks the store, in steps of one block. Any thread; one step runs at a time.
/// </summary>
/// <remarks>A push takes this lock only if the store is over its limit, or the disk is full.</remarks>
internal sealed class StoreMaintenance : IDisposable
{
    /// <summary>Moving lines to the reserve frees nothing, so one push could have to fill the whole reserve. It takes
    /// at most this many steps for each block of its own size, and the store briefly exceeds its limit.</summary>
    private const int StepsPerBlock = 32;

    private const int StepsPerPushMin = 2;

    /// <summary>Returned to the file system in one step.</summary>
    private const int ShrunkBytesMax = 2 << 20;

    private readonly Lock _gate = new();
    private readonly PartCatalog _catalog;
    private readonly StoreEviction _eviction;
    private readonly FileCompaction _compaction;
    private readonly Func<long> _getNow;
    private PartRewriter? _rewriter;
    private long _expiredBefore = long.MinValue;
    private long _expiringPush;
    private volatile Fault? _note;

    /// <param name="getNow">In ns since the epoch.</param>
    public StoreMaintenance(PartCatalog catalog, ShortHistory shortHistory, Func<long> getNow)
    {
        _catalog = catalog;
        _getNow = getNow;
        _eviction = new StoreEviction(catalog, shortHistory);
        _compaction = new FileCompaction(catalog);
        _compaction.Discard();
    }

    /// <summary>Why the work has paused; null if it has not.</summary>
    public Fault? Note => _note;

    /// <summary>Takes steps until nothing is left to do. A failure becomes the <see cref="Note"/>.</summary>
    public void Run(CancellationToken cancel = default)
    {
        try
        {
            while (!cancel.IsCancellationRequested && TryStep())
            {
                // Locks are not fair, so a push that waits gets its chance here.
                Thread.Yield();
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            _note = NodeFaults.StoreMaintenanceFailed.Create().With("error", failure.Message);
        }
        finally
        {
            Dispose();
        }
    }

    /// <returns>False if there was nothing to do.</returns>
    /// <exception cref="IOException">The disk is full or failed. No line was lost.</exception>
    public bool TryStep()
    {
        lock (_gate)
        {
            var parts = _catalog.List();
            if (TryShrink() || TryFreeSpace(parts) || TryRebuildSummary(parts)) return true;
            return TryCompact(parts);
        }
    }

    /// <summary>If the background has fallen behind the limit, frees as much as a push is about to add.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void CatchUp(DecodedPush push)
    {
        var limits = _catalog.Limits;
        var wanted = Math.Max(limits.SlackBytes, _catalog.Measure().Excess - push.Body.Length);
        var steps = StepsPerPushMin + (long)StepsPerBlock * push.Unpacked / limits.BlockBytes;
        for (; steps > 0 && _catalog.Measure().Excess > wanted; steps--)
        {
            lock (_gate)
                if (_catalog.Measure().Excess <= wanted || !TryFreeSpace(_catalog.List())) return;
        }
    }

    /// <summary>Makes room on a full disk. If nothing is left to merge, lines go oldest first.</summary>
    /// <returns>False if removing lines would not help a push of this size.</returns>
    /// <exception cref="IOException">Even that does not fit the disk.</exception>
    public bool TryFreePages(int bytes)
    {
        const int PushOverheadBytes = 64 << 10;
        lock (_gate)
        {
            if (_compaction.Discard()) return true;
            // With enough free pages, it is the log that has no room for the push.
            if (_catalog.Measure().FreeBytes > 2L * bytes + PushOverheadBytes || _catalog.Bytes < bytes) return false;
            var parts = _catalog.List();
            try
            {
                if (TryMerge(parts)) return true;
            }
            catch (DatabaseException failure) when (failure.IsDiskFull)
            {
                // A small segment shares its pages with others, so its block can need new ones.
            }

            var oldest = parts.MinBy(part => part.LastPush);
            if (oldest is not null) _catalog.Replace(oldest, null, StoreEviction.GetEnd(oldest, _getNow()));
            return oldest is not null;
        }
    }

    /// <summary>Lets the next steps remove the lines that are older than a time, ns since the epoch.</summary>
    public void Expire(long before)
    {
        var parts = _catalog.List();
        Volatile.Write(ref _expiredBefore, before);
        // Old lines that arrive later wait for the next call, or each of their pushes would become a block.
        Volatile.Write(ref _expiringPush, parts.Count == 0 ? 0 : parts[^1].FirstPush);
        if (parts.Exists(part => part.Oldest < before)) _catalog.RequestWork();
    }

    /// <returns>Null unless the file is that of a release up to 0.9.0, or such a release has filled its head.</returns>
    public StoreConversion? MeasureConversion()
    {
        var unmerged = _catalog.List().Where(IsSealed).ToList();
        var isMerging = unmerged.Exists(part => part.LastPush <= _catalog.LastLoadedPush);
        if (!isMerging && _catalog.Measure().CanShrink) return null;
        var remaining = isMerging ? unmerged.Sum(part => part.Bytes) : _catalog.Bytes - _compaction.CopiedBytes;
        return new StoreConversion(isMerging ? "merging" : "shrinking", Math.Max(0, remaining), _note is not null);
    }

    /// <summary>Frees its buffers, and discards an unfinished copy of the file. Further steps can follow.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _rewriter?.Dispose();
            _rewriter = null;
            _compaction.Dispose();
        }
    }

    private static bool IsSealed(StorePart part) => part is HeadSegment { State: SegmentState.Sealed };

    private static bool CanRebuild(StorePart part) =>
        part is not (StoreBlock { IsUnreadable: true } or HeadSegment { State: SegmentState.Unmergeable });

    private PartRewriter GetRewriter() => _rewriter ??= new PartRewriter(_catalog);

    /// <summary>It comes first, because SQLite searches the whole list of free pages for each one that it returns.
    /// </summary>
    private bool TryShrink()
    {
        var space = _catalog.Measure();
        if (!space.CanShrink || space.FreeBytes <= _catalog.Limits.SlackBytes) return false;
        _catalog.Shrink(Math.Min(space.FreeBytes, ShrunkBytesMax));
        return true;
    }

    /// <summary>Merging comes before eviction, so no line is evicted for space that a merge would free.</summary>
    private bool TryFreeSpace(List<StorePart> parts) =>
        TryExpire(parts) || TryMerge(parts) || _eviction.TryStep(parts, GetRewriter, _getNow());

    private bool TryMerge(List<StorePart> parts)
    {
        var segment = parts.Find(IsSealed);
        if (segment is not null) GetRewriter().Rebuild(segment);
        return segment is not null;
    }

    private bool TryExpire(List<StorePart> parts)
    {
        var reservedFrom = _getNow() - StoreLimits.ReservedAgeMax;
        foreach (var part in parts)
        {
            var keptFrom = part.FirstPush <= _expiringPush ? _expiredBefore : long.MinValue;
            if (part.IsReserved) keptFrom = Math.Max(keptFrom, reservedFrom);
            if (part.Oldest >= keptFrom) continue;
            _catalog.Seal(part);
            // Most blocks expire as a whole within an hour. Only one with late lines is worth rewriting.
            var hasLateLines = part.Oldest < keptFrom - StoreLimits.Hour;
            if (part.Newest < keptFrom) _catalog.Replace(part, null, part.Newest + 1);
            else if (hasLateLines && CanRebuild(part)) GetRewriter().Rebuild(part, keptFrom);
            else continue;
            return true;
        }

        return false;
    }

    private bool TryRebuildSummary(List<StorePart> parts)
    {
        var block = parts.FindLast(part => part is StoreBlock { HasSummary: false, IsUnreadable: false });
        if (block is not null) GetRewriter().Rebuild(block);
        return block is not null;
    }

    private bool TryCompact(List<StorePart> parts)
    {
        var isDone = _catalog.Measure().CanShrink;
        var missing = isDone ? 0 : _compaction.MeasureMissingBytes();
        _note = missing > 0 ? NodeFaults.StoreConversionPaused.Create().With("missing", missing) : null;
        if (isDone || missing > 0) return false;
        _compaction.Step(parts);
        return true;
    }
}
