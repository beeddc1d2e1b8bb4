namespace Weir.Node.Deliver.Store;

/// <summary>The store's disk usage, and the time span that it covers.</summary>
/// <param name="DiskBytes">The size of all its files, including reserved disk space.</param>
/// <param name="Bytes">The size of the compressed lines and their summaries.</param>
/// <param name="Oldest">The time of the oldest line outside the <see cref="StoreReserve"/>, which keeps small services
/// for longer; null if there is no such line.</param>
/// <param name="BytesPerDay">The growth at the rate of the last day; null if the store has less than an hour of
/// lines.</param>
internal sealed record StoreUsage(
    long DiskBytes, long DiskFreeBytes, long Bytes, long BytesMax, DateTimeOffset? Oldest, long? BytesPerDay)
{
    /// <summary>The age at which a local copy removes lines; null for a store that is limited only by size.</summary>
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
/// <param name="RemainingBytes">The bytes that remain in this phase.</param>
/// <param name="IsPaused">Whether the conversion is paused. A note in the node's status gives the reason.</param>
internal sealed record StoreConversion(string Phase, long RemainingBytes, bool IsPaused);
