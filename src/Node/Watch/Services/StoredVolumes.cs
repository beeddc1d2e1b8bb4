using Weir.Node.Deliver.Store;
using Weir.Node.Deliver.Store.Parts;
using Weir.Protocol.Cluster;
using Weir.Protocol.Collections;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.Services;

/// <summary>Counts the stored lines of the last day by service, because a restart resets the
/// <see cref="ServiceMeter"/>. It reads the summaries of sealed blocks, and decodes lines only in the store's head. Not
/// thread-safe.</summary>
internal sealed class StoredVolumes(LogStore store, TimeProvider time)
{
    /// <summary>A result is cached for this many times the duration of its scan, so scans use at most 2% of a
    /// core.</summary>
    private const int RestFactor = 50;

    /// <summary>A request waits for the scan of a store with at most this many parts. A larger store is scanned in the
    /// background.</summary>
    private const int AwaitedPartsMax = 32;

    private const int CachedStreamsMax = 10_000;

    /// <summary>How long a request waits for the scan of a larger store if there is no earlier result to
    /// show.</summary>
    private static readonly TimeSpan FirstWaitMax = TimeSpan.FromMilliseconds(100);

    /// <summary>How long the last scan's result is still shown after its cache time has expired.</summary>
    private static readonly TimeSpan OverdueMax = TimeSpan.FromMinutes(5);

    private Task _scanning = Task.CompletedTask;
    private volatile Scan? _last;

    private TimeSpan Overdue => _last is { } last ? time.GetElapsedTime(last.EndedAt) - last.Rest : TimeSpan.MaxValue;

    public async Task RefreshAsync()
    {
        if (!_scanning.IsCompleted || Overdue < TimeSpan.Zero) return;
        var now = UnixNanoseconds.Of(time.GetUtcNow());
        var from = Math.Max(UnixNanoseconds.Of(time.GetUtcNow() - ServiceLimits.ListedFor), store.GetKeptFrom());
        var parts = store.List(null, from, now + 1);
        var hasResult = Overdue < OverdueMax;
        // Use a dedicated thread, so that the thread pool stays free for delivery.
        _scanning = Task.Factory.StartNew(
            () => Run(parts, from, now), CancellationToken.None, TaskCreationOptions.LongRunning,
            TaskScheduler.Default);
        var isSmall = parts.Count <= AwaitedPartsMax;
        if (!isSmall && hasResult) return;
        await _scanning.WaitAsync(isSmall ? ServiceLimits.ScanTimeMax : FirstWaitMax, time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <returns>Null if the store has no lines of these services, or if there is no recent scan.</returns>
    public StoredVolume? Read(IEnumerable<TenantService> services)
    {
        var scan = _last;
        if (scan is null || Overdue >= OverdueMax) return null;
        var tallies = services.Select(service => scan.Tallies.GetValueOrDefault(service)).OfType<Tally>()
            .Where(tally => tally.Last > long.MinValue).ToList();
        if (tallies.Count == 0) return null;
        var now = UnixNanoseconds.Of(time.GetUtcNow());
        var passed = (int)Math.Clamp((now - scan.To) / Scan.Step, 0, ServiceLimits.TrendBuckets);
        var first = tallies.Min(tally => tally.First);
        return new StoredVolume
        {
            Lines = { ServiceRows.AddUp(tallies.Select(tally => tally.Lines[passed..])) },
            Bytes = tallies.Sum(tally => tally.Bytes),
            FirstLineAgeMs = GetAgeMs(first),
            LastLineAgeMs = GetAgeMs(tallies.Max(tally => tally.Last)),
            // When the store deletes its oldest lines, it keeps those of small services for longer. So a service's
            // counts can reach back beyond the time from which the store has all lines.
            CoveredMs = GetAgeMs(Math.Min(first, scan.CompleteFrom)),
        };

        long GetAgeMs(long timestamp) => Math.Max(0, now - timestamp) / UnixNanoseconds.PerMillisecond;
    }

    private void Run(List<StorePart> parts, long from, long to)
    {
        var startedAt = time.GetTimestamp();
        var scan = new Scan(from, to);
        try
        {
            scan.CompleteFrom = Math.Max(from, store.FindOldest(null, includesReserve: false));
            using var reader = new PartReader(store.Catalog);
            foreach (var part in parts) scan.Add(part, reader);
        }
        catch (IOException)
        {
            // The store reports its own faults, and the figures are unknown until the next scan.
            scan.Tallies.Clear();
        }

        scan.EndedAt = time.GetTimestamp();
        scan.Rest = time.GetElapsedTime(startedAt) * RestFactor;
        _last = scan;
    }

    /// <summary>The counts of one service. Times are in Unix nanoseconds.</summary>
    private sealed class Tally
    {
        public long[] Lines { get; } = new long[ServiceLimits.TrendBuckets];

        public long Bytes { get; set; }

        public long First { get; set; } = long.MaxValue;

        public long Last { get; set; } = long.MinValue;
    }

    /// <summary>The counts for one period, whose ends are both inclusive. They do not change after the scan has
    /// finished.</summary>
    private sealed class Scan(long from, long to)
    {
        public static readonly long Step =
            (long)ServiceLimits.TrendPeriod.TotalNanoseconds / ServiceLimits.TrendBuckets;

        private readonly Dictionary<StreamRow, Tally?> _streams = [];

        public Dictionary<TenantService, Tally> Tallies { get; } = [];

        public long To => to;

        public long CompleteFrom { get; set; }

        public long EndedAt { get; set; }

        public TimeSpan Rest { get; set; }

        public void Add(StorePart part, PartReader reader)
        {
            if (reader.ReadGroups(part) is var (streams, groups))
            {
                var tallies = Array.ConvertAll(streams, FindTally);
                foreach (var group in groups.Where(group => group.Oldest <= to))
                    Count(tallies[group.Stream], Math.Min(group.Newest, to), group.Lines, group.Bytes);
                return;
            }

            var lines = new PushRequestReader(reader.ReadLines(part, _ => true, from, to + 1));
            for (var token = lines.Read(); token == PushToken.Stream;)
            {
                var tally = FindTally(reader.GetStream(part.Tenant, lines.Labels));
                for (token = lines.Read(); token == PushToken.Entry; token = lines.Read())
                    Count(tally, lines.Timestamp, 1, lines.Line.Length);
            }
        }

        private void Count(Tally? tally, long timestamp, long lines, long bytes)
        {
            if (tally is null || timestamp < from || timestamp > to) return;
            tally.Bytes += bytes;
            tally.First = Math.Min(tally.First, timestamp);
            tally.Last = Math.Max(tally.Last, timestamp);
            var bucket = ServiceLimits.TrendBuckets - 1 - (to - timestamp) / Step;
            if (bucket >= 0) tally.Lines[bucket] += lines;
        }

        /// <returns>Null if there are too many services.</returns>
        private Tally? FindTally(StreamRow stream)
        {
            if (_streams.TryGetValue(stream, out var tally)) return tally;
            _streams.MakeRoom(CachedStreamsMax);
            var service = TenantService.Read(stream);
            if (!Tallies.TryGetValue(service, out tally) && Tallies.Count < ServiceLimits.PartsMax)
                tally = Tallies[service] = new Tally();
            return _streams[stream] = tally;
        }
    }
}
