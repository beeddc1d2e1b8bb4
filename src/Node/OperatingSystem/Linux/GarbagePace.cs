namespace Weir.Node.OperatingSystem.Linux;

/// <summary>Triggers early collections of the young generations when they are cheap. By itself, the runtime collects
/// after a fixed number of allocated bytes, and no number suits every node: a small one costs a node with a thousand
/// tenants a fifth of its CPU, and a large one costs a quiet host 10 MB.</summary>
/// <param name="gapFactor">The time between two collections is at least this multiple of a collection's pause.</param>
internal class GarbagePace(TimeProvider time, int gapFactor = 100)
{
    /// <summary>The allocated bytes from which an early collection runs. A host with 400 lines a second allocates this
    /// much in about five seconds.</summary>
    private const long BytesMin = 2 * 1024 * 1024;

    /// <summary>The allocated bytes from which a collection does not wait for <see cref="EarlyGap"/>: a quarter of the
    /// runtime's <c>Gen0MaxBudget</c>.</summary>
    private const long BytesMax = 8 * 1024 * 1024;

    /// <summary>Above this part of a container's heap limit, the heap is compacted. Left alone, the runtime fills the
    /// limit and can fail an allocation although half of the heap is garbage.</summary>
    private const double LoadMax = 0.7;

    /// <summary>The time between two compactions is at least this multiple of the last one's duration.</summary>
    private const int CompactionGapFactor = 5;

    /// <summary>The minimum time between collections while less than <see cref="BytesMax"/> was allocated. Such
    /// collections free little, so only a quiet node runs them.</summary>
    private static readonly TimeSpan EarlyGap = TimeSpan.FromSeconds(5);

    private (long Allocated, long At, TimeSpan Took) _compacted;
    private (int Count, long Allocated, long At) _seen;

    protected virtual int Count => GC.CollectionCount(0);

    protected virtual long Allocated => GC.GetTotalAllocatedBytes();

    protected virtual TimeSpan LastPause => GC.GetGCMemoryInfo(GCKind.Ephemeral).PauseDurations[0];

    protected virtual double Load
    {
        get
        {
            var heap = GC.GetGCMemoryInfo(); // as of the last collection
            var bytes = Math.Max(heap.TotalCommittedBytes, GC.GetTotalMemory(forceFullCollection: false));
            return (double)bytes / heap.TotalAvailableMemoryBytes;
        }
    }

    /// <summary>Collects or compacts the heap if that is due. Call it periodically while there is work, from one thread
    /// at a time.</summary>
    public void Look()
    {
        if (Allocated - _compacted.Allocated >= BytesMax && Load > LoadMax
            && time.GetElapsedTime(_compacted.At) >= _compacted.Took * CompactionGapFactor)
        {
            var at = time.GetTimestamp();
            Compact();
            _compacted = (Allocated, at, time.GetElapsedTime(at));
        }

        if (Count == _seen.Count)
        {
            var elapsed = time.GetElapsedTime(_seen.At);
            var enough = elapsed < EarlyGap ? BytesMax : BytesMin;
            if (Allocated - _seen.Allocated < enough || elapsed < LastPause * gapFactor) return;
            Collect();
        }

        _seen = (Count, Allocated, time.GetTimestamp());
    }

    /// <summary>Collects generations 0 and 1. Generation 0 alone is not enough: the object with a quiet source's read
    /// position survives one collection, moves to generation 1, and is then replaced. With 3,000 files, that would
    /// leave 40 MB of garbage in generation 1.</summary>
    protected virtual void Collect() => GC.Collect(1, GCCollectionMode.Forced, blocking: true, compacting: true);

    protected virtual void Compact() =>
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
}
