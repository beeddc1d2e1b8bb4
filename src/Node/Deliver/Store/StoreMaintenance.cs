using Weir.Node.Deliver.Spool;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Migrations;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Deliver.Store;

/// <summary>Opens, merges, evicts, expires and shrinks the store, in steps of one block. Thread-safe; one step runs at
/// a time.</summary>
/// <remarks>A push takes this lock only if the store is over its limit or damaged, or the disk is full.</remarks>
internal sealed class StoreMaintenance : IDisposable
{
    /// <summary>How many maintenance steps a push may run to free space, for each block's worth of data that it adds.
    /// After that, the store briefly exceeds its size limit. A step that moves lines to the <see cref="StoreReserve"/>
    /// frees nothing, so without this limit one push could have to wait until the whole reserve is filled.</summary>
    private const int StepsPerBlock = 32;

    private const int StepsPerPushMin = 2;

    /// <summary>The most bytes that one step returns to the file system.</summary>
    private const int ShrunkBytesMax = 2 << 20;

    /// <summary>The size of the write-ahead log that triggers a checkpoint. Only a reader in another program, or one
    /// very large push, makes it longer.</summary>
    private const long LogBytesMax = 16 << 20;

    /// <summary>How far the disk space reserved for the file and its log can exceed the size limit.</summary>
    private const long ExcessBytesMax = 11 << 20;

    private readonly Lock _gate = new();
    private readonly PartCatalog _catalog;
    private readonly StoreRecovery _recovery;
    private readonly StoreEviction _eviction;
    private readonly StoreFileConversion _conversion;
    private readonly Func<long> _getNow;
    private readonly Func<long> _getKeptFrom;
    private readonly MaintenanceStep _opening;
    private readonly MaintenanceStep _expiry;
    private readonly MaintenanceStep _merging;
    private readonly MaintenanceStep[] _steps;
    private PartRewriter? _rewriter;
    private long _expiredBefore = long.MinValue;
    private long _expiringPush;
    private Fault? _pause;
    private volatile Fault? _note;

    /// <param name="getNow">Returns the current time, in ns since the epoch.</param>
    /// <param name="getKeptFrom">See <see cref="LogStore.GetKeptFrom"/>.</param>
    public StoreMaintenance(
        PartCatalog catalog, StoreRecovery recovery, ShortHistory shortHistory, Func<long> getNow,
        Func<long> getKeptFrom)
    {
        _catalog = catalog;
        _recovery = recovery;
        _getNow = getNow;
        _getKeptFrom = getKeptFrom;
        _eviction = new StoreEviction(catalog, shortHistory);
        _conversion = new StoreFileConversion(catalog.Path, StoreFile.Schema)
        {
            Checkpoint = () => catalog.UseFile(file => file.Checkpoint()),
            MarkDamaged = MarkDamaged,
            SwapFile = catalog.SwapFile,
        };
        _opening = new("open its file", TryOpen, getNow) { DelayMax = MaintenanceStep.DelayMin };
        _expiry = new("delete expired lines", TryExpire, getNow);
        _merging = new("merge lines", TryMerge, getNow);
        // Shrinking comes first, because SQLite searches the whole list of free pages for each one that it returns.
        // Merging comes before eviction, so no line is evicted for space that a merge would free.
        _steps =
        [
            new("shrink its file", TryShrink, getNow),
            new("shorten its log", ShortenLog, getNow),
            _expiry,
            _merging,
            new("join small blocks", TryJoin, getNow),
            new("evict lines", TryEvict, getNow),
            new("delete its damaged file", TryExpireDamage, getNow),
            new("recover lines", TryRecover, getNow) { CleanUp = recovery.Dispose },
            new("rebuild a summary", TryRebuildSummary, getNow),
            new("convert its file", TryConvert, getNow) { CleanUp = _conversion.Dispose },
        ];
    }

    /// <summary>Why the store is closed, or why some work has failed or paused; null if there is no such
    /// fault.</summary>
    public Fault? Note => _note;

    /// <summary>Whether maintenance must run again after some time even if nothing requests it, because there is a
    /// <see cref="Note"/> or a damaged file.</summary>
    public bool IsWaiting => _note is not null || _recovery.HasDamagedFile;

    /// <summary>Opens the file unless it is open and can be written. A failure becomes the <see cref="Note"/>.
    /// </summary>
    public void Open()
    {
        lock (_gate)
        {
            _opening.TryRun();
            _note = FindNote();
        }

        _catalog.RequestWork();
    }

    /// <summary>Takes steps until nothing is left to do.</summary>
    public void Run(CancellationToken cancel = default)
    {
        try
        {
            while (!cancel.IsCancellationRequested && TryStep())
            {
                // Locks are not fair, so yielding lets a waiting push take the lock.
                Thread.Yield();
            }
        }
        finally
        {
            Dispose();
        }
    }

    /// <summary>Takes the first step that has work and does not fail. A failure becomes the <see cref="Note"/>.
    /// </summary>
    /// <returns>False if there was nothing to do.</returns>
    public bool TryStep()
    {
        lock (_gate)
        {
            var hasWorked = _opening.TryRun() || Array.Exists(_steps, TryRun);
            _note = FindNote();
            return hasWorked;
        }

        bool TryRun(MaintenanceStep step) => _catalog.IsOpen && (step.TryRun() || _catalog.IsUnwritable);
    }

    /// <summary>If background maintenance has fallen behind the size limit, frees as much space as a push is about to
    /// add.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void CatchUp(DecodedPush push)
    {
        var limits = _catalog.Limits;
        var wanted = Math.Max(limits.SlackBytes, _catalog.Measure().Excess - push.Body.Length);
        var steps = StepsPerPushMin + (long)StepsPerBlock * push.Unpacked / limits.BlockBytes;
        for (; steps > 0 && _catalog.Measure().Excess > wanted; steps--)
        {
            lock (_gate)
                if (_catalog.Measure().Excess <= wanted || !TryFreeSpace()) return;
        }
    }

    /// <summary>Makes room on a full disk. If nothing is left to merge, the oldest lines are removed.</summary>
    /// <returns>False if removing lines would not help a push of this size.</returns>
    /// <exception cref="IOException">The disk is too full even for that change.</exception>
    public bool TryFreePages(int bytes)
    {
        const int PushOverheadBytes = 64 << 10;
        lock (_gate)
        {
            if (_conversion.Discard()) return true;
            // If the database has enough free pages, it is the write-ahead log that lacks room, and removing lines
            // would not help.
            if (_catalog.Measure().FreeBytes > 2L * bytes + PushOverheadBytes || _catalog.Bytes < bytes) return false;
            try
            {
                if (TryMerge()) return true;
            }
            catch (DatabaseException)
            {
                // Evict instead. A merge can fail on a full disk, because a small segment shares its pages with others,
                // so its block needs new ones.
            }

            var oldest = _catalog.List().MinBy(part => part.LastPush);
            if (oldest is not null) _catalog.Replace(oldest, null, StoreEviction.GetEnd(oldest, _getNow()));
            return oldest is not null;
        }
    }

    /// <summary>Lets the next steps remove the lines that are older than the given time, in ns since the
    /// epoch.</summary>
    public void Expire(long before)
    {
        var parts = _catalog.List();
        Volatile.Write(ref _expiredBefore, before);
        // Expire only the parts that exist now. Old lines that arrive later are left for the next call. Otherwise,
        // expiry would close the open segment after each such push, and every push would become a separate block.
        var lastPart = parts.Count == 0 ? 0 : parts[^1].FirstPush;
        Volatile.Write(ref _expiringPush, Math.Max(lastPart, _expiringPush));
        if (parts.Exists(part => part.Oldest < before)) _catalog.RequestWork();
    }

    /// <returns>Null if the file can shrink, and the segments that were full at the start are merged.</returns>
    public StoreConversion? MeasureConversion()
    {
        var unmerged = _catalog.List().Where(IsSealed).ToList();
        var isMerging = unmerged.Exists(part => part.LastPush <= _catalog.LastLoadedPush);
        if (!isMerging && _catalog.Measure().CanShrink) return null;
        var remaining = isMerging ? unmerged.Sum(part => part.Bytes) : _catalog.Bytes - _conversion.CopiedBytes;
        return new StoreConversion(isMerging ? "merging" : "shrinking", Math.Max(0, remaining), _note is not null);
    }

    /// <summary>Frees the buffers, and discards an unfinished copy of the file. The object can still be used
    /// afterwards.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _rewriter?.Dispose();
            _rewriter = null;
            _conversion.Dispose();
            _recovery.Dispose();
        }
    }

    private static bool IsSealed(StorePart part) => part is HeadSegment { State: SegmentState.Sealed };

    private static bool CanRebuild(StorePart part) =>
        part is not (StoreBlock { IsUnreadable: true } or HeadSegment { State: SegmentState.Unmergeable });

    private PartRewriter GetRewriter() => _rewriter ??= new PartRewriter(_catalog);

    private bool TryOpen()
    {
        if (_catalog.IsOpen && !_catalog.IsUnwritable) return false;
        Dispose();
        _recovery.Open();
        _pause = null;
        foreach (var step in _steps) step.Reset();
        return true;
    }

    private bool TryShrink()
    {
        var space = _catalog.Measure();
        if (!space.CanShrink || space.FreeBytes <= _catalog.Limits.SlackBytes) return false;
        _catalog.UseFile(file => file.Shrink(Math.Min(space.FreeBytes, ShrunkBytesMax)));
        return true;
    }

    /// <returns>Always false, because the log is only truncated by the next write.</returns>
    private bool ShortenLog()
    {
        if (MeasureFile("-wal") > LogBytesMax) _catalog.UseFile(file => file.Checkpoint());
        return false;
    }

    /// <summary>Frees space for a push. An eviction failure is thrown, and fails the push.</summary>
    private bool TryFreeSpace() => _expiry.TryRun() || _merging.TryRun() || TryEvict();

    private bool TryMerge()
    {
        var segment = _catalog.List().Find(IsSealed);
        if (segment is not null) GetRewriter().Rebuild(segment);
        return segment is not null;
    }

    private bool TryJoin()
    {
        var pair = new StoreReserve(_catalog, _catalog.List()).FindSmallPair();
        if (pair is not null) GetRewriter().Join(pair);
        return pair is not null;
    }

    private bool TryEvict()
    {
        try
        {
            return _eviction.TryStep(_catalog.List(), GetRewriter, _getNow());
        }
        catch (DatabaseException failure) when (failure.IsDamage)
        {
            // Mark the file for replacement, because without eviction the store could accept no more pushes.
            _catalog.UseFile(file => file.IsUnwritable = true);
            throw;
        }
    }

    /// <summary>Removes expired lines. Whole parts go first, because deleting works even if no block can be
    /// written.</summary>
    private bool TryExpire()
    {
        var reservedFrom = _getNow() - StoreLimits.ReservedAgeMax;
        StorePart? late = null;
        foreach (var part in _catalog.List())
        {
            var keptFrom = GetKeptFrom(part);
            if (part.Oldest >= keptFrom) continue;
            _catalog.Seal(part);
            if (part.Newest < keptFrom)
            {
                _catalog.Replace(part, null, part.Newest + 1);
                return true;
            }

            // Rewrite only a block with lines that are over an hour past the cutoff. Most blocks expire as a whole
            // within that hour.
            if (part.Oldest < keptFrom - StoreLimits.Hour && CanRebuild(part)) late ??= part;
        }

        if (late is not null) GetRewriter().Rebuild(late, GetKeptFrom(late));
        return late is not null;

        long GetKeptFrom(StorePart part)
        {
            var keptFrom = part.FirstPush <= _expiringPush ? _expiredBefore : long.MinValue;
            return part.IsReserved ? Math.Max(keptFrom, reservedFrom) : keptFrom;
        }
    }

    /// <summary>Deletes the damaged file once it has expired. Without an age limit, it is kept as long as reserved
    /// lines are.</summary>
    private bool TryExpireDamage()
    {
        var keptFrom = _getKeptFrom();
        return _recovery.TryExpire(keptFrom == long.MinValue ? _getNow() - StoreLimits.ReservedAgeMax : keptFrom);
    }

    private bool TryRecover()
    {
        // Let recovered lines expire at once, instead of waiting for the next call of Expire.
        Volatile.Write(ref _expiringPush, Math.Max(_expiringPush, _recovery.Loss.RecoversBefore));
        return _recovery.TryRecover();
    }

    private bool TryRebuildSummary()
    {
        var block = _catalog.List().FindLast(part => part is StoreBlock { HasSummary: false, IsUnreadable: false });
        if (block is not null) GetRewriter().Rebuild(block);
        return block is not null;
    }

    private bool TryConvert()
    {
        _pause = null;
        var space = _catalog.Measure();
        if (space.CanShrink) return false;
        var free = new DriveInfo(_catalog.Path).AvailableFreeSpace + _conversion.CopiedBytes;
        var missing = StoreLimits.MeasureMissingBytes(space.UsedBytes, free);
        if (missing > 0)
        {
            _pause = NodeFaults.StoreConversionPaused.Create().With("missing", missing);
            return false;
        }

        _conversion.Step();
        return true;
    }

    private void MarkDamaged(long blockId)
    {
        foreach (var block in _catalog.List().OfType<StoreBlock>().Where(block => block.Id == blockId))
            _catalog.MarkDamaged(block);
    }

    private Fault? FindNote()
    {
        if (!_catalog.IsOpen) return Describe(NodeFaults.StoreUnavailable, _opening);
        var failing = _steps.Where(step => step.Failure is not null).MaxBy(step => step.Failures);
        if (failing is null) return _pause;
        var note = Describe(NodeFaults.StoreMaintenanceFailed, failing);
        var isTooLarge = MeasureFile("") + MeasureFile("-wal") > _catalog.Limits.BytesMax + ExcessBytesMax;
        var exceedsLimit = isTooLarge || _expiry.Failure is not null;
        if (failing.Failures < 2 || !exceedsLimit) return note;
        return note.With("exceeded", isTooLarge ? "size" : "age") with { Level = FaultLevel.Warning };
    }

    private Fault Describe(FaultKind kind, MaintenanceStep step)
    {
        var reason = step.Failure switch
        {
            DatabaseException { IsBusy: true } => "is_busy",
            DatabaseException { IsDamage: true } => "is_damaged",
            SpoolException => "is_newer",
            _ => "is_disk",
        };
        return kind.Create(_catalog.Path).With("task", step.Task).With("error", step.Failure?.Message)
            .With(reason, true);
    }

    private long MeasureFile(string ending)
    {
        var file = new FileInfo(_catalog.Path + ending);
        return file.Exists ? file.Length : 0;
    }
}
