using Weir.Protocol.Time;

namespace Weir.Node.Store.Parts;

/// <summary>The sizes that follow from <c>--store.max-bytes</c>.</summary>
internal sealed record StoreLimits(long BytesMax)
{
    public const long Hour = 3600 * UnixNanoseconds.PerSecond;

    public const long ReservedAgeMax = 30 * 24 * Hour;

    /// <summary>A segment is read and deleted under the lock that pushes need.</summary>
    public const int SegmentRowsMax = 2048;

    /// <summary>A merge needs about five times the size of its lines in memory, so larger pushes stay in the head.
    /// </summary>
    public const int MergedBytesMax = 16 << 20;

    /// <summary>Uncompressed. Larger blocks compress no better, and a small store must not evict much at once.
    /// </summary>
    public long BlockBytes { get; init; } = Math.Min(BytesMax / 32, 2 << 20);

    /// <summary>For the pages in use. The rest of the limit is for the log, free pages and reserved disk space.
    /// </summary>
    public long UsedBytesMax => BytesMax - Math.Min(BytesMax / 8, 16 << 20);

    /// <summary>The free pages that the file keeps, and how far it may exceed its budget before pushes wait.</summary>
    public long SlackBytes => Math.Clamp(BytesMax / 32, 16 << 10, 2 << 20);

    public long ReservedBytesMax => BytesMax / 4;

    /// <summary>Of the open segments of all tenants.</summary>
    public long OpenBytesMax => Math.Min(BytesMax / 16, 16 << 20);
}
