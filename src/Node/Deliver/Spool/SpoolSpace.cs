using Weir.Node.OperatingSystem.Sqlite;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>Keeps a spool within its budget and its disk, and gives unused space back. Only <see cref="Usage"/> may be
/// read without the spool's write lock.</summary>
internal sealed class SpoolSpace(SpoolParts parts, SpoolEvents events, TimeProvider time)
{
    private bool _isDiskFull;

    public SpoolUsage Usage
    {
        get
        {
            var letters = parts.Index.Letters;
            var bytes = FragmentBytes + Math.Min(letters.LetterBytes, parts.Index.LetterQuota);
            return new SpoolUsage(
                bytes, parts.Budget.BytesMax, parts.Index.Fragments, letters.Letters, letters.LetterBytes)
            {
                IsReduced = parts.Budget.IsReduced,
                Losses = events.Losses,
                FreedBytes = parts.Holes.Reclaimable,
                Copies = letters.Copies,
            };
        }
    }

    /// <summary>The bytes that dead letters may take.</summary>
    public long LetterRoom => parts.Budget.BytesMax - FragmentBytes + parts.Holes.Reclaimable;

    private bool CanFree => parts.Segments.HasIdle() || parts.Holes.HasFreed || parts.Segments.HasIdleNewest;

    private long DiskFree => parts.Budget.DiskFree;

    private long FragmentBytes => parts.Segments.Bytes + parts.Index.Fragments * SpoolIndex.RowBytes;

    public void MeasureBudget() => parts.Budget.Measure(parts.Segments.Bytes + parts.Index.Letters.FileBytes);

    /// <exception cref="SpoolFullException">There is no room.</exception>
    public void MakeRoom(long bytes)
    {
        // Check first: writing until the disk rejects the write would use space that other programs need.
        if (_isDiskFull && DiskFree < bytes && !TryEvict())
            throw new SpoolFullException(SpoolLimit.Disk, Usage, DiskFree);
        if (Usage.Bytes + bytes <= parts.Budget.BytesMax) return;
        if (parts.Segments.TryEndIdle() || parts.Holes.HasFreed) FreeSpace(durable: false);
        MeasureBudget();
        var usage = Usage;
        // An empty spool accepts one commit of any size. Otherwise a commit above the budget would wait forever.
        if (usage.Bytes + bytes <= usage.BytesMax || usage.Fragments == 0) return;
        throw new SpoolFullException(SpoolLimit.Budget, usage, DiskFree);
    }

    /// <summary>Frees what it can after the disk has rejected a write.</summary>
    /// <exception cref="SpoolFullException">The write is not worth repeating.</exception>
    public void RecoverFromFullDisk(bool mayRetry)
    {
        _isDiskFull = true;
        if (!mayRetry || !(TryEvict() || CanFree)) throw new SpoolFullException(SpoolLimit.Disk, Usage, DiskFree);
        FreeSpace(durable: false);
    }

    /// <summary>Frees the space that a commit has released.</summary>
    public void NoteCommit(bool hasFragments, bool durable)
    {
        if (hasFragments) _isDiskFull = false;
        // On a full disk, free all possible space now, without waiting until a whole segment's worth is free.
        var isDue = parts.Segments.HasIdle() || (durable && parts.Holes.IsDue);
        if (isDue || (_isDiskFull && CanFree)) FreeSpace(durable);
        parts.Reserve.Keep();
    }

    /// <summary>Evicts the dead letters beyond their quota for which a full disk has left no budget.</summary>
    private bool TryEvict()
    {
        var before = parts.Index.Letters;
        if (before.Bytes <= parts.Index.LetterQuota) return false;
        try
        {
            MeasureBudget();
            events.ReportEvictions(parts.Index.Evict(LetterRoom, time.GetUtcNow()));
            return parts.Index.Letters.FileBytes < before.FileBytes;
        }
        catch (DatabaseException fault) when (fault.IsDiskFull)
        {
            return false;
        }
    }

    private void FreeSpace(bool durable)
    {
        try
        {
            if (!durable) parts.Index.Barrier();
            if (_isDiskFull) parts.Segments.EmptyIdle();
            parts.Segments.DeleteIdle();
            parts.Holes.PunchFreed();
        }
        catch (IOException fault)
        {
            // The commit itself succeeded. A later commit frees the space.
            events.DeletionFailed(fault.Message);
        }
    }
}
