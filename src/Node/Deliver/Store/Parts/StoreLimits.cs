using Weir.Protocol.Time;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>The sizes that follow from <c>--store.max-bytes</c>.</summary>
internal sealed record StoreLimits(long BytesMax)
{
    public const long Hour = 3600 * UnixNanoseconds.PerSecond;

    public const long ReservedAgeMax = 30 * 24 * Hour;

    /// <summary>The highest valid id. <see cref="StoredPush.GetArrival"/> has no room for more, so a higher id
    /// indicates damage.</summary>
    public const long IdMax = 1L << 42;

    /// <summary>The limit on rows in a segment, because a segment is read and deleted under the lock that pushes
    /// need.</summary>
    public const int SegmentRowsMax = 2048;

    /// <summary>The size limit for merging a segment into a block. A merge needs about five times the size of its lines
    /// in memory, so larger pushes stay unmerged.</summary>
    public const int MergedBytesMax = 16 << 20;

    /// <summary>The free disk space that converting or recovering a file must leave. With less, <c>--store.copy</c>
    /// would soon skip lines. If no more than <see cref="SmallDiskBytes"/> is free to begin with, it is enough to leave
    /// as much as the copy itself needs.</summary>
    private const long DiskFreeMin = 272L << 20;

    private const long SmallDiskBytes = 256L << 20;

    /// <summary>The uncompressed size of a block. Larger blocks compress no better, and a small store must not evict
    /// much at once.</summary>
    public long BlockBytes { get; init; } = Math.Min(BytesMax / 32, 2 << 20);

    /// <summary>Limits the memory that is used for streams, as a number of streams of about 1 KiB each. The limits of
    /// the <see cref="StreamDirectory"/>, the <see cref="LabelCache"/>, the <see cref="StreamWeights"/> and the number
    /// of streams in the <see cref="StoreReserve"/> follow from it. For comparison, Loki allows a tenant 5,000 active
    /// streams by default.</summary>
    public int StreamsMax { get; init; } = 10_000;

    public long LabelCacheBytes => StreamsMax * 1024L;

    /// <summary>The budget for the pages in use. The rest of the limit is for the write-ahead log, free pages and
    /// reserved disk space.</summary>
    public long UsedBytesMax => BytesMax - Math.Min(BytesMax / 8, 16 << 20);

    /// <summary>A tolerance with two uses. The file is shrunk only if its free pages exceed this size. And a push has
    /// to free space itself only if the store exceeds its budget by more than this.</summary>
    public long SlackBytes => Math.Clamp(BytesMax / 32, 16 << 10, 2 << 20);

    /// <summary>The limit on space held by damaged parts that SQLite cannot delete. Beyond it, eviction would empty the
    /// store without freeing any space, so the file is replaced.</summary>
    public long LeakedBytesMax => Math.Min(BytesMax / 8, 16 << 20);

    public long ReservedBytesMax => BytesMax / 4;

    /// <summary>The size limit for the open segments of all tenants together.</summary>
    public long OpenBytesMax => Math.Min(BytesMax / 16, 16 << 20);

    /// <returns>How much more disk space a copy of that size needs; 0 if there is enough.</returns>
    public static long MeasureMissingBytes(long needed, long free) =>
        Math.Max(0, needed + (free > SmallDiskBytes ? DiskFreeMin : Math.Min(needed, DiskFreeMin)) - free);
}
