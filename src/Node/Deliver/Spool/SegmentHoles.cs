namespace Weir.Node.Deliver.Spool;

/// <summary>Punches holes over acknowledged records in segment files that still contain needed records. A stalled lane
/// then uses disk space only for its own data.</summary>
/// <remarks>A gap is the whole range between two records that the index still needs. Existing holes therefore need not
/// be recorded, and punching a hole twice does no harm. Use this class from one thread at a time.</remarks>
/// <seealso href="docs/decisions/0003-spool-segments-and-sqlite.md"/>
internal sealed class SegmentHoles(SegmentStore segments, SpoolIndex index, SpoolEvents events)
{
    /// <summary>File systems allocate this much at once, or a multiple of it. A smaller gap frees nothing.</summary>
    public const int BlockBytes = 4096;

    private bool _isSupported = true;

    /// <summary>Whether enough space has been freed to punch holes after the next durable commit.</summary>
    public bool IsDue => _isSupported && segments.IsPunchDue;

    /// <summary>Bytes that punching holes will free later. Safe to read from any thread.</summary>
    public long Reclaimable => _isSupported ? segments.FreedInAll : 0;

    /// <summary>True when punching holes would help a full spool.</summary>
    public bool HasFreed => _isSupported && segments.Freed > 0;

    /// <summary>Punches holes into the files in which records were freed. Call it only
    /// after a durable commit.</summary>
    /// <exception cref="IOException">The disk failed for one file. The other files were processed, and the next call
    /// retries the failed one.</exception>
    public void PunchFreed()
    {
        if (!_isSupported) return;
        IOException? failed = null;
        foreach (var segment in segments.All.Where(one => one.Freed > 0 && !segments.IsNewest(one)))
        {
            var gaps = GapsOf(index.ListOwed(segment.Number), segment.Bytes, out var holes);
            try
            {
                if (segments.TryPunch(segment, gaps, holes)) continue;
            }
            catch (IOException fault)
            {
                failed = fault;
                continue;
            }

            _isSupported = false;
            events.HolesUnsupported();
            break;
        }

        if (failed is not null) throw failed;
    }

    /// <summary>Counts all unneeded bytes as freed. Called at startup, when it is not known which holes already
    /// exist.</summary>
    public void CountFreed()
    {
        foreach (var segment in segments.All)
        {
            var owed = index.ListOwed(segment.Number).Sum(place => place.Length);
            segments.CountFreed(segment, Math.Max(0, segment.Bytes - SegmentFormat.FileHeaderBytes - owed));
        }
    }

    /// <summary>The ranges of a segment that nobody needs, if they contain a whole block.</summary>
    /// <param name="owed">Ranges that are still needed, in order and without overlaps.</param>
    /// <param name="end">The end of the segment.</param>
    /// <param name="holes">Bytes of the whole blocks in the ranges.</param>
    public static List<(long Offset, long Length)> GapsOf(
        IReadOnlyList<(long Offset, long Length)> owed, long end, out long holes)
    {
        var gaps = new List<(long, long)>();
        (var from, holes) = ((long)SegmentFormat.FileHeaderBytes, 0);
        for (var i = 0; i <= owed.Count; i++)
        {
            var to = i < owed.Count ? owed[i].Offset : end;
            var blocks = to / BlockBytes - (from + BlockBytes - 1) / BlockBytes;
            if (blocks > 0)
            {
                gaps.Add((from, to - from));
                holes += blocks * BlockBytes;
            }

            if (i < owed.Count) from = to + owed[i].Length;
        }

        return gaps;
    }
}
