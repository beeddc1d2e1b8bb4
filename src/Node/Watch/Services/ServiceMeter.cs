using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Collections;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Watch.Services;

/// <summary>Adds up the stream counts of committed fragments by service. It decodes no lines and needs no timer.
/// Thread-safe.</summary>
internal sealed class ServiceMeter(TimeProvider time)
{
    private const int CachedStreamsMax = 10_000;

    /// <summary>The maximum number of containers with their own counts. Lines without a project label are counted by
    /// container, which identifies their project. Containers come and go, so this needs a limit.</summary>
    private const int CountedContainersMax = 500;

    /// <summary>The number of newest buckets from which lines per minute are computed. They cover up to five
    /// minutes.</summary>
    private const int RateBuckets = 2;

    private const int CatchUpBytesMin = 64 * 1024;

    /// <summary>For this long after the node's start, all lines that a file already had when Weir opened it count as
    /// old, and are excluded from the rates. After that, a fragment of such lines below <see cref="CatchUpBytesMin"/>
    /// is assumed to come from a newly created file, and is counted.</summary>
    private static readonly TimeSpan DiscoveryTime = TimeSpan.FromSeconds(15);

    /// <summary>For this long after a start, old lines count as catching up, and are excluded from the rates.</summary>
    private static readonly TimeSpan CatchUpTime = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, Volume> _volumes = [];
    private readonly Dictionary<(string Destination, string Tenant, ulong Hash), KnownStream> _streams = [];
    private readonly long _startedAt = time.GetTimestamp();
    private readonly long _startClock = UnixNanoseconds.Of(time.GetUtcNow());
    private TimeSpan? _evictedAt;
    private bool _hasEarlierStreams;
    private int _containers;
    private int _countedContainers;

    /// <summary>Whether services were evicted in the last hour because there are too many.</summary>
    public bool IsIncomplete
    {
        get
        {
            lock (_gate) return Now - _evictedAt < ServiceLimits.TrendPeriod;
        }
    }

    private bool IsFull => _volumes.Count - _countedContainers >= ServiceLimits.ServicesMax;

    private TimeSpan Now => time.GetElapsedTime(_startedAt);

    /// <summary>Counts a committed fragment. Runs on the committer's loop.</summary>
    public void Add(Fragment fragment)
    {
        var counts = fragment.Streams;
        if (counts.Count == 0 || fragment.ReplacedId != 0) return;
        var facts = fragment.Facts;
        var encodedBytes = 0.0;
        for (var i = 0; i < counts.Count; i++) encodedBytes += counts[i].EncodedBytes;
        var framingBytes = (encodedBytes - facts.LineBytes) / facts.Entries;
        lock (_gate)
        {
            var now = Now;
            var isFirstRead = fragment.HasOldLines && (now < DiscoveryTime || facts.LineBytes >= CatchUpBytesMin);
            var isHistory = now < CatchUpTime && (isFirstRead || facts.TimestampMin < _startClock);
            for (var i = 0; i < counts.Count; i++)
            {
                var count = counts[i];
                var (volume, level) = GetOrAdd(fragment.Key.Destination, fragment.Key.Tenant, count.Labels);
                // After a restart, one fragment can span hours, so each stream has its own newest line.
                var newest = count.Edge.Entries > 0 ? count.Edge.Newest : facts.TimestampMax;
                volume.Newest = Math.Max(volume.Newest, newest);
                volume.SeenAt = now;
                if (!_hasEarlierStreams) volume.EarlierEntries -= count.Entries;
                if (isHistory) continue;
                volume.Lines.Add(now, count.Entries);
                volume.Bytes.Add(now, (long)Math.Round(count.EncodedBytes - framingBytes * count.Entries));
                if (level >= LineLevel.Error) volume.Errors.Add(now, count.Entries);
            }
        }
    }

    /// <summary>Registers a stream from before the node's start, so that a service that has been silent since is still
    /// listed.</summary>
    /// <param name="entries">All entries that the spool has counted for the stream, including those since the
    /// start.</param>
    public void AddEarlier(string destination, string tenant, LabelSet labels, long entries)
    {
        lock (_gate)
        {
            _hasEarlierStreams = true;
            if (!IsFull) GetOrAdd(destination, tenant, labels).Volume.EarlierEntries += entries;
        }
    }

    /// <param name="isWanted">Selects streams by their destination and tenant.</param>
    /// <returns>One origin for each container of each service, with the busiest services last.</returns>
    public List<ServiceOrigin> ListOrigins(Func<string, string, bool> isWanted)
    {
        lock (_gate)
        {
            var now = Now;
            return
            [
                .. from known in Select(isWanted, now)
                   orderby known.Value.Lines.ReadRate(now, RateBuckets), known.Value.SeenAt
                   from container in known.Value.Containers.DefaultIfEmpty(known.Key.Origin.Container)
                   select known.Key.Origin with { Container = container },
            ];
        }
    }

    /// <inheritdoc cref="ListOrigins" path="/param"/>
    public List<ServicePart> Read(Func<string, string, bool> isWanted, Func<ServiceOrigin, string> getProject)
    {
        lock (_gate)
        {
            var now = Now;
            return
            [
                .. from known in Select(isWanted, now)
                   let origin = known.Key.Origin
                   group known by new PartKey(getProject(origin), origin.Name, origin.PodGroup, origin.Workload)
                   into service
                   // Use only the destination with the most lines, so that a line that goes to several destinations
                   // counts once.
                   select service.GroupBy(known => known.Key.Destination, known => known.Value)
                       .Select(volumes => Describe(service.Key, [.. volumes], now))
                       .OrderByDescending(part => part.Lines.Sum())
                       .ThenBy(part => part.HasLastLineAgeMs ? part.LastLineAgeMs : long.MaxValue).First(),
            ];
        }
    }

    private IEnumerable<KeyValuePair<Key, Volume>> Select(Func<string, string, bool> isWanted, TimeSpan now) =>
        _volumes.Where(known =>
            now - known.Value.SeenAt < ServiceLimits.ListedFor && isWanted(known.Key.Destination, known.Key.Tenant));

    private ServicePart Describe(PartKey key, List<Volume> volumes, TimeSpan now)
    {
        var part = new ServicePart(key.CreatePart())
        {
            IsRead = true,
            MeteredMs = (long)now.TotalMilliseconds,
            LinesPerMinute = volumes.Sum(volume => volume.Lines.ReadRate(now, RateBuckets)) * TimeSpan.SecondsPerMinute,
            BytesPerDay = now < ServiceLimits.DailyFigureAfter
                ? volumes.Sum(volume => volume.Bytes.Read(now).Sum())
                : volumes.Sum(volume => volume.Bytes.ReadRate(now)) * TimeSpan.SecondsPerDay,
            Lines = { ServiceRows.AddUp(volumes.Select(volume => volume.Lines.Read(now))) },
            ContainerLabels = { volumes.SelectMany(volume => volume.Containers).Distinct() },
        };
        if (volumes.Exists(volume => volume.HasLevels))
            part.Errors.Add(ServiceRows.AddUp(volumes.Select(volume => volume.Errors.Read(now))));
        var newest = volumes.Max(volume => volume.Newest);
        // The error count is a lower bound if the node started within the last hour and the service had logged before
        // that.
        part.HasMoreErrors = part.Errors.Count > 0 && now < ServiceLimits.TrendPeriod
            && volumes.Exists(volume => volume.EarlierEntries > 0);
        if (newest == 0) return part;
        // Use the larger of the last line's age and the time since it was read. A timestamp in the future must not hide
        // that the service has stopped logging.
        var silence = now - volumes.Max(volume => volume.SeenAt);
        var age = time.GetUtcNow() - UnixNanoseconds.ToTime(newest);
        part.LastLineAgeMs = (long)Math.Max(silence.TotalMilliseconds, age.TotalMilliseconds);
        return part;
    }

    private KnownStream GetOrAdd(string destination, string tenant, LabelSet labels)
    {
        if (_streams.TryGetValue((destination, tenant, labels.Hash), out var known)) return known;
        _streams.MakeRoom(CachedStreamsMax);
        var key = CreateKey(destination, tenant, labels);
        if (!_volumes.TryGetValue(key, out var volume))
        {
            if (IsFull) EvictSilent();
            if (key.IsOfContainer) _countedContainers++;
            volume = _volumes[key] = new Volume();
        }

        if (labels.TryGet("container", out var container)) AddContainer(volume, container);
        var level = LineLevels.OfStream(labels);
        volume.HasLevels |= level is not null;
        return _streams[(destination, tenant, labels.Hash)] = new KnownStream(volume, level);
    }

    private Key CreateKey(string destination, string tenant, LabelSet labels)
    {
        var origin = ServiceOrigin.Read(ServiceName.OfErrors(labels), labels);
        var key = new Key(destination, tenant, origin);
        var hasRoom = !key.IsOfContainer || _countedContainers < CountedContainersMax || _volumes.ContainsKey(key);
        return origin.Project.Length == 0 && hasRoom ? key : key with { Origin = origin with { Container = "" } };
    }

    private void AddContainer(Volume volume, string container)
    {
        if (!volume.Containers.Add(container) || ++_containers <= ServiceLimits.ContainersMax) return;
        // Too many container names are tracked, so forget them all. Containers that still log are added again with
        // their next line.
        foreach (var other in _volumes.Values) other.Containers.Clear();
        _streams.Clear();
        volume.Containers.Add(container);
        _containers = 1;
    }

    private void EvictSilent()
    {
        foreach (var (key, volume) in _volumes.OrderBy(known => known.Value.SeenAt).Take(_volumes.Count / 4))
        {
            _volumes.Remove(key);
            if (key.IsOfContainer) _countedContainers--;
            if (Now - volume.SeenAt < ServiceLimits.ListedFor) _evictedAt = Now;
        }

        _streams.Clear();
    }

    private readonly record struct Key(string Destination, string Tenant, ServiceOrigin Origin)
    {
        /// <summary>Whether the key counts a single container of a service that may have several.</summary>
        public bool IsOfContainer => Origin.Container.Length > 0 && Origin.Container != Origin.Name;
    }

    private readonly record struct KnownStream(Volume Volume, LineLevel? Level);

    private sealed class Volume
    {
        public SlidingCounts Lines { get; } = new(ServiceLimits.TrendPeriod);

        public SlidingCounts Errors { get; } = new(ServiceLimits.TrendPeriod);

        public SlidingCounts Bytes { get; } = new(TimeSpan.FromDays(1));

        public HashSet<string> Containers { get; } = [];

        /// <summary>Whether the service's streams have a level label. Otherwise only a store can count its
        /// errors.</summary>
        public bool HasLevels { get; set; }

        /// <summary>The latest timestamp, in Unix nanoseconds; 0 if no line was read since the start.</summary>
        public long Newest { get; set; }

        /// <summary>Positive if the spool counted lines of this service before the node's start.</summary>
        public long EarlierEntries { get; set; }

        public TimeSpan SeenAt { get; set; }
    }
}
