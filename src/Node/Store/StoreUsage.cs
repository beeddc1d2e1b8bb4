namespace Weir.Node.Store;

/// <summary>How much of the disk the store takes, and how much time it holds.</summary>
/// <param name="DiskBytes">All of its files, with the reserved space.</param>
/// <param name="Bytes">The compressed lines and their summaries.</param>
/// <param name="Oldest">Where the stored lines begin; null while there are none.</param>
/// <param name="BytesPerDay">At the rate of the last day; null if that has less than an hour of lines.</param>
internal sealed record StoreUsage(
    long DiskBytes, long DiskFreeBytes, long Bytes, long BytesMax, DateTimeOffset? Oldest, long? BytesPerDay)
{
    /// <summary>A local copy removes older lines; null for a store that only its size limits.</summary>
    public TimeSpan? RetentionSeconds { get; init; }

    /// <summary>Null unless the store is being converted to blocks.</summary>
    public StoreConversion? Conversion { get; init; }

    /// <summary>The days that fit into the size limit, the free disk and the retention. Null if the rate is unknown.
    /// </summary>
    public double? CapacityDays => BytesPerDay > 0
        ? Math.Min(
            (double)Math.Min(BytesMax, Bytes + DiskFreeBytes) / BytesPerDay.Value,
            RetentionSeconds?.TotalDays ?? double.MaxValue)
        : null;
}

/// <param name="Phase">"merging" pushes into blocks, and then "shrinking" the file.</param>
/// <param name="RemainingBytes">Of this phase.</param>
/// <param name="IsPaused">A note in the node's status has the reason.</param>
internal sealed record StoreConversion(string Phase, long RemainingBytes, bool IsPaused);
