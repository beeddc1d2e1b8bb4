namespace Weir.Routing.Foundation.Memory;

/// <summary>The part of the heap that load may fill, and the one rule for limits: a limit on a size or a number is the
/// smaller of its setting and what fits into this room. Thread-safe.</summary>
/// <param name="heapBytes">The most that the process can allocate.</param>
/// <seealso href="docs/memory.md"/>
internal sealed class HeapRoom(long heapBytes)
{
    /// <summary>The runtime's heap limit as a share of a container's memory limit.</summary>
    public const double HeapShare = 0.75;

    /// <summary>What a busy node needs beside its heap: 29 MiB of type tables, stacks, SQLite's caches, and the code
    /// that runs.</summary>
    public const long OutsideHeapBytes = 44 * 1024 * 1024;

    /// <summary>The rest of the heap is for batches on their way to the spool, and for garbage.</summary>
    private const double RoomShare = 0.75;

    /// <summary>The live heap of an idle node.</summary>
    private const long IdleBytes = 8 * 1024 * 1024;

    /// <summary>Suggested memory limits are multiples of this.</summary>
    private const long SuggestionStep = 64 * 1024 * 1024;

    private long _keptBytes;

    /// <summary>The room of this process, for limits that keep no memory.</summary>
    public static HeapRoom OfProcess => field ??= new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    public long BytesMax { get; } = Math.Max((long)(heapBytes * RoomShare) - IdleBytes, heapBytes / 2);

    /// <summary>The memory of all tenants, connections, scraped series and fetched Kafka batches. They share the room,
    /// because one node can have many destinations, listeners and targets.</summary>
    public long KeptBytes => Volatile.Read(ref _keptBytes);

    /// <summary>Returns the memory limit of a container or service that has this much room.</summary>
    public static long GetMemoryLimitFor(long roomBytes)
    {
        var heap = (roomBytes + IdleBytes) / RoomShare;
        var limit = Math.Max(heap / HeapShare, heap + OutsideHeapBytes);
        return (long)Math.Ceiling(limit / SuggestionStep) * SuggestionStep;
    }

    /// <summary>Lowers a limit to the number of items that fit.</summary>
    /// <param name="bytesEach">From <see cref="MemoryCosts"/>.</param>
    /// <param name="otherBytes">The part of the room that is not available to these items.</param>
    public MemoryLimit Fit(int setting, long bytesEach, long otherBytes = 0)
    {
        var fitting = Math.Max((BytesMax - otherBytes) / bytesEach, 1);
        return new MemoryLimit((int)Math.Min(fitting, setting), setting, bytesEach) { OtherBytes = otherBytes };
    }

    /// <returns>False, with nothing changed, if the room is full.</returns>
    public bool TryKeep(long bytes)
    {
        if (Interlocked.Add(ref _keptBytes, bytes) <= BytesMax) return true;
        Free(bytes);
        return false;
    }

    /// <summary>Counts memory that is granted even if the room is full.</summary>
    public void Keep(long bytes) => Interlocked.Add(ref _keptBytes, bytes);

    public void Free(long bytes) => Interlocked.Add(ref _keptBytes, -bytes);
}
