namespace Weir.Node.Store;

/// <summary>How much of the disk the store takes, and how much time it holds.</summary>
/// <param name="DiskBytes">All of its files, with the index and the reserved space.</param>
/// <param name="Bytes">The compressed lines, which <paramref name="BytesMax"/> limits.</param>
/// <param name="Oldest">Where the stored lines begin; null while there are none.</param>
/// <param name="BytesPerDay">At the rate of the last day; null if that has less than an hour of lines.</param>
internal sealed record StoreUsage(
    long DiskBytes, long DiskFreeBytes, long Bytes, long BytesMax, DateTimeOffset? Oldest, long? BytesPerDay)
{
    /// <summary>A local copy removes older lines; null for a store that only its size limits.</summary>
    public TimeSpan? RetentionSeconds { get; init; }

    /// <summary>The days that fit into the size limit, the free disk and the retention. Null if the rate is unknown.
    /// </summary>
    public double? CapacityDays => BytesPerDay > 0
        ? Math.Min(
            (double)Math.Min(BytesMax, Bytes + DiskFreeBytes) / BytesPerDay.Value,
            RetentionSeconds?.TotalDays ?? double.MaxValue)
        : null;
}
