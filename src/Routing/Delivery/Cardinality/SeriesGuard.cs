using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>Endpoints that get the same samples.</summary>
/// <param name="DefaultTenant">The tenant that the endpoints use for series without one; empty if they use different
/// tenants.</param>
internal sealed record EndpointGroup(IReadOnlyList<string> Names, string DefaultTenant);

/// <summary>The <c>series_guard</c> of one component. It keeps its limiters across reloads and restarts, and counts the
/// minutes after which idle series expire.</summary>
/// <remarks>Minutes are counted one at a time as they pass, so downtime, a frozen process or a clock jump makes no
/// series expire. Sources never take the lock, which is held while the file is written.</remarks>
/// <param name="file">The file for the known series; null if they are not stored.</param>
/// <param name="isBlocked">Returns whether the node is applying backpressure to its sources.</param>
internal sealed class SeriesGuard(
    string component, ISeriesFile? file, Func<bool> isBlocked, IProcessLog log, TimeProvider time)
{
    /// <summary>While new series are being rejected, the minimum gap between two saves is divided by this
    /// number.</summary>
    private const int ContestedDivisor = 16;

    /// <summary>The delay before a change is saved, which lets the scrape that caused it finish.</summary>
    private static readonly TimeSpan SaveDelay = TimeSpan.FromSeconds(1);

    /// <summary>The gap between two saves doubles up to this.</summary>
    private static readonly TimeSpan SaveGapMax = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Signal _changed = new();
    private volatile LimitedGroup[] _groups = [];
    private volatile Fault? _unsaved;
    private bool? _isOn;
    private bool _mustSave; // a save is needed even if no limiter has changed
    private long? _minute; // the minute in which series were last aged; null while there are none
    private TimeSpan? _changedAt;
    private TimeSpan _savedAt;
    private TimeSpan _saveGap = SaveDelay;

    /// <summary>Applies the <c>series_guard</c> block to each group of endpoints.</summary>
    /// <param name="options">Null turns the guard off, and forgets all series.</param>
    /// <returns>The limiter of each group; none if the guard is off.</returns>
    public IReadOnlyList<SeriesLimiter> Apply(SeriesGuardOptions? options, IReadOnlyList<EndpointGroup> groups)
    {
        lock (_gate)
        {
            var wasOn = _isOn;
            _isOn = options is not null;
            if (options is null)
            {
                _groups = [];
                _mustSave = false;
                _unsaved = null;
                if (wasOn != false) TryUseFile(one => one.Delete());
                return [];
            }

            if (wasOn != true) _groups = Load(options);
            var isSame = _groups.Length == groups.Count
                && _groups.Zip(groups).All(pair => pair.First.Endpoints.SequenceEqual(pair.Second.Names));
            if (!isSame) Regroup(options, groups);
            for (var i = 0; i < groups.Count; i++) _groups[i].Limiter.Configure(options, groups[i].DefaultTenant);
            _changed.Set();
            return [.. _groups.Select(one => one.Limiter)];
        }
    }

    public IEnumerable<Fault> FindFaults()
    {
        var faults = _groups.SelectMany(one => one.Limiter.FindFaults()).DistinctBy(fault => fault["tenant"]);
        return _unsaved is { } unsaved ? faults.Append(unsaved) : faults;
    }

    /// <summary>Ages and saves the series until it is cancelled. Without series, it never wakes.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        while (true) await _changed.WaitAsync(Review(), time, cancel);
    }

    /// <summary>Saves any unsaved changes now.</summary>
    public void Flush()
    {
        lock (_gate)
        {
            if (FindChange() != SeriesChange.None) Save();
        }
    }

    /// <returns>The time until the next review.</returns>
    private TimeSpan Review()
    {
        var blocked = _groups.Length > 0 && isBlocked();
        lock (_gate)
        {
            var now = time.GetElapsedTime(0);
            var minute = now.Ticks / TimeSpan.TicksPerMinute;
            // Age the series only if the minute has advanced by exactly one, so that a frozen process expires none.
            if (minute == _minute + 1)
                foreach (var group in _groups) group.Limiter.Age(blocked);
            _minute = minute;
            if (FindSaveTime(now) <= now) Save();
            var saveAt = FindSaveTime(now);
            if (saveAt is null && Array.TrueForAll(_groups, one => one.Limiter.IsEmpty))
            {
                _minute = null;
                return Timeout.InfiniteTimeSpan;
            }

            var ageAt = TimeSpan.FromMinutes(minute + 1);
            var next = saveAt < ageAt ? saveAt.Value : ageAt;
            return next > now ? next - now : TimeSpan.Zero;
        }
    }

    private SeriesChange FindChange() => _groups.Select(one => one.Limiter.Change)
        .Append(_mustSave ? SeriesChange.Changed : SeriesChange.None).Max();

    /// <returns>Null if nothing has changed.</returns>
    private TimeSpan? FindSaveTime(TimeSpan now)
    {
        var change = FindChange();
        if (change == SeriesChange.None) return null;
        _changedAt ??= now;
        var settled = _changedAt.Value + SaveDelay;
        var allowed = _savedAt + (change == SeriesChange.Contested ? _saveGap / ContestedDivisor : _saveGap);
        return settled > allowed ? settled : allowed;
    }

    private void Save()
    {
        StoredSeries[] stored = [.. _groups.Select(one => new StoredSeries(one.Endpoints, one.Limiter.TakeSnapshot()))];
        var error = TryUseFile(one => one.Replace(StoredSeries.Encode(stored)));
        _unsaved = error is null ? null : DestinationFaults.SeriesUnsaved.Create().With("error", error);
        _mustSave = error is not null;
        _changedAt = null;
        _savedAt = time.GetElapsedTime(0);
        _saveGap = _saveGap * 2 < SaveGapMax ? _saveGap * 2 : SaveGapMax;
    }

    private LimitedGroup[] Load(SeriesGuardOptions options)
    {
        List<StoredSeries> stored = [];
        var error = TryUseFile(one => stored = one.Read() is { } bytes ? StoredSeries.Decode(bytes) : []);
        if (error is not null)
        {
            log.Write(LogSeverity.Warn, component, "series_guard cannot read its known series, and starts without them",
                new LogField("error", error));
        }

        return [.. stored.Select(one => new LimitedGroup(one.Endpoints, CreateLimiter(one.Tenants, options)))];
    }

    /// <summary>Assigns limiters to new groups. A group inherits the known series of one of its endpoints, or else
    /// those of removed endpoints, as after a change of the URL.</summary>
    private void Regroup(SeriesGuardOptions options, IReadOnlyList<EndpointGroup> groups)
    {
        var configured = groups.SelectMany(one => one.Names).ToHashSet(StringComparer.Ordinal);
        var gone = new Queue<LimitedGroup>(_groups.Where(one => !configured.Overlaps(one.Endpoints)));
        var next = new List<LimitedGroup>();
        foreach (var group in groups)
        {
            var former = Array.Find(_groups, one => one.Endpoints.Intersect(group.Names).Any());
            if (former is null) gone.TryDequeue(out former);
            var limiter = former?.Limiter;
            if (limiter is null || next.Exists(one => one.Limiter == limiter))
                limiter = CreateLimiter(limiter?.TakeSnapshot() ?? [], options);
            next.Add(new LimitedGroup(group.Names, limiter));
        }

        _mustSave |= _groups.Length > 0;
        _groups = [.. next];
    }

    private SeriesLimiter CreateLimiter(IReadOnlyDictionary<string, ulong[]> series, SeriesGuardOptions options) =>
        new(series, options, _changed.Set, time);

    /// <returns>The error; null if there was none.</returns>
    private string? TryUseFile(Action<ISeriesFile> use)
    {
        try
        {
            if (file is not null) use(file);
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return failure.Message;
        }
    }

    private sealed record LimitedGroup(IReadOnlyList<string> Endpoints, SeriesLimiter Limiter);
}
