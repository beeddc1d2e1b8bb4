using Weir.Node.Deliver.Store.Parts;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Deliver.Store;

/// <summary>Stores the node's most recent logs in one SQLite file: the latest pushes as they arrived, and older lines
/// in blocks. It is meant for a few days of logs, not as a replacement for Loki. Thread-safe.</summary>
/// <seealso href="docs/decisions/0090-store-blocks.md"/>
internal sealed class LogStore : IDisposable
{
    /// <summary>The default size limit of the store's files: 1 GiB.</summary>
    public const long BytesMaxDefault = 1L << 30;

    /// <summary>The limit on attempts to free space for one push on a full disk. A large push gets one more attempt for
    /// each <see cref="StoreLimits.BlockBytes"/> of its uncompressed size.</summary>
    private const int RoomAttemptsMin = 16;

    /// <summary>Once the label cache overflows, the time between two early garbage collections is at least this
    /// multiple of a collection's pause; see <see cref="GarbagePace"/>. Uncached labels become garbage at over 100 MB a
    /// second. Collecting it early may take a quarter of the time, and keeps the peak memory 20 MB lower.</summary>
    private const int OverflowGapFactor = 3;

    /// <summary>Opens the store. If its file cannot be opened, nothing is thrown: the store stays closed, and reports a
    /// fault.</summary>
    public LogStore(string path, LabelSets labelSets, long bytesMax = BytesMaxDefault)
        : this(path, labelSets, new StoreLimits(bytesMax))
    {
    }

    public LogStore(string path, LabelSets labelSets, StoreLimits limits, TimeProvider? time = null)
    {
        Time = time ?? TimeProvider.System;
        Catalog = new PartCatalog(Path.GetFullPath(path), labelSets, limits, GetNow);
        Catalog.Labels.Overflowed = new GarbagePace(Time, OverflowGapFactor).Look;
        Recovery = new StoreRecovery(Catalog, GetNow);
        Maintenance = new StoreMaintenance(Catalog, Recovery, ShortHistory, GetNow, () => GetKeptFrom());
        Maintenance.Open();

        long GetNow() => UnixNanoseconds.Of(Time.GetUtcNow());
    }

    public TimeProvider Time { get; }

    public PartCatalog Catalog { get; }

    public StoreRecovery Recovery { get; }

    public StoreMaintenance Maintenance { get; }

    public ShortHistory ShortHistory { get; } = new();

    public ErrorTotalsCache ErrorTotals { get; } = new();

    /// <summary>Returns the retention cutoff, in ns since the epoch. Queries omit older lines, even if their block is
    /// still stored.</summary>
    public Func<long> GetKeptFrom { get; set; } = () => long.MinValue;

    /// <summary>Whether the store has no lines, and has lost none. It does not block.</summary>
    public bool IsEmpty => Catalog.Bytes == 0 && Recovery.Loss.Describe(long.MinValue, long.MaxValue) is null;

    public IReadOnlyList<string> Tenants => [.. Catalog.List().Select(part => part.Tenant).Distinct()];

    /// <summary>The time of the oldest entry; <see cref="long.MaxValue"/> when there is none.</summary>
    /// <param name="tenant">Null for all tenants.</param>
    public long FindOldest(string? tenant, bool includesReserve)
    {
        var keptFrom = GetKeptFrom();
        var oldest = long.MaxValue;
        foreach (var part in List(tenant, keptFrom, long.MaxValue))
            if (includesReserve || !part.IsReserved) oldest = Math.Min(oldest, part.Oldest);
        return Math.Max(oldest, keptFrom);
    }

    /// <summary>Stores a push that <see cref="PushDecoder"/> has checked.</summary>
    /// <remarks>On a full disk, the oldest lines are removed to make room for the newest.</remarks>
    /// <exception cref="IOException">The store is closed, or the disk is full or failed. Nothing is stored.
    /// </exception>
    /// <returns>The id of the push. Later pushes have higher ids.</returns>
    public long Add(string tenant, DecodedPush push)
    {
        var isReplaced = false;
        for (var attempts = RoomAttemptsMin + push.Unpacked / Catalog.Limits.BlockBytes; ; attempts--)
        {
            try
            {
                Maintenance.CatchUp(push);
                return Catalog.Add(tenant, push);
            }
            catch (DatabaseException failure) when (failure.IsDiskFull && attempts > 0)
            {
                if (!Maintenance.TryFreePages(push.Body.Length)) throw;
            }
            catch (DatabaseException failure) when (failure.IsDamage && !isReplaced)
            {
                isReplaced = true;
                Maintenance.Open();
            }
        }
    }

    /// <summary>The parts that overlap a period, in their order of arrival.</summary>
    /// <param name="tenant">Null for all tenants.</param>
    /// <param name="from">The inclusive start, in ns since the epoch.</param>
    /// <param name="to">The exclusive end.</param>
    public List<StorePart> List(string? tenant, long from, long to) =>
        Catalog.List().FindAll(part => part.Overlaps(from, to) && (tenant is null || part.Tenant == tenant));

    /// <summary>Lists the store's current faults, without blocking.</summary>
    public IEnumerable<Fault> ListNotes(DateTimeOffset now)
    {
        if (ShortHistory.FindNote(now) is { } evicted) yield return evicted;
        if (Maintenance.Note is { } paused) yield return paused;
        if (Recovery.FindNote(UnixNanoseconds.Of(now)) is { } replaced) yield return replaced;
        if (Catalog.DamagedParts == 0) yield break;
        var isRecent = UnixNanoseconds.Of(now) - Catalog.DamageFoundAt < StoreLimits.Hour;
        var kind = isRecent ? NodeFaults.StoreDamaged : NodeFaults.StoreDamagedEarlier;
        yield return kind.Create().With("count", Catalog.DamagedParts);
    }

    /// <summary>Measures the store's size and growth. The growth rate and the time span exclude the reserve, the older
    /// lines of small services that eviction has spared, because it covers only some services.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public StoreUsage Measure(DateTimeOffset now)
    {
        var oldest = FindOldest(null, includesReserve: false);
        DateTimeOffset? began = oldest == long.MaxValue ? null : UnixNanoseconds.ToTime(oldest);
        var days = Math.Min(1, (now - began)?.TotalDays ?? 0);
        var recentBytes = List(null, UnixNanoseconds.Of(now.AddDays(-1)), long.MaxValue)
            .Where(part => !part.IsReserved).Sum(part => part.Bytes);
        var file = new FileInfo(Catalog.Path);
        var diskBytes = file.Directory!.EnumerateFiles($"{file.Name}*").Sum(other => other.Exists ? other.Length : 0);
        var freeBytes = new DriveInfo(file.DirectoryName!).AvailableFreeSpace;
        return new StoreUsage(
            diskBytes, freeBytes, Catalog.Bytes, Catalog.Limits.BytesMax, began,
            days * 24 >= 1 ? (long)(recentBytes / days) : null) { Conversion = Maintenance.MeasureConversion() };
    }

    public void Dispose()
    {
        Maintenance.Dispose();
        Catalog.Dispose();
    }
}
