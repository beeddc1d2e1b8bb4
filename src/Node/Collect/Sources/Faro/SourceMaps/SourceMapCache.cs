using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Collect.Sources.Faro.SourceMaps;

/// <summary>Caches the source maps of scripts. Senders choose the scripts, so entries, memory and loads are all
/// bounded. Thread-safe.</summary>
internal sealed class SourceMapCache(SourceMapOptions options, SourceMapEvents events, TimeProvider time) : IDisposable
{
    public const int UsualBytesMax = 128 * 1024 * 1024;

    /// <summary>Maximum number of entries, counting both maps and failed lookups.</summary>
    public const int EntriesMax = 1024;

    /// <summary>Maximum number of scripts resolved for one request. Frames of further scripts stay minified.</summary>
    public const int ScriptsMax = 64;

    /// <summary>Maximum combined length of a script's URL and the release.</summary>
    private const int NameLengthMax = 4096;

    private const int LoadsAtOnceMax = 2;
    private const int LoadsWaitingMax = 128;

    /// <summary>How long a request waits for its source maps. Slower loads continue, and serve later
    /// requests.</summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Script, string Release), Entry> _entries = [];
    private readonly MapLoader _loader = new(options, events, time);
    private readonly RequestRate _loads = new(perSecond: 10, burst: LoadsWaitingMax, time);
    private readonly SemaphoreSlim _turns = new(LoadsAtOnceMax);
    private readonly CancellationTokenSource _stop = new();
    private ITimer? _sweep; // evicts unused maps; null while the cache has none
    private int _waiting;

    /// <summary>Memory limit for all maps. The newest map is kept even if it exceeds the limit.</summary>
    public long BytesMax { get; init; } = UsualBytesMax;

    /// <returns>The source maps that were available within <see cref="WaitMax"/>, by script URL.</returns>
    public async Task<IReadOnlyDictionary<string, SourceMap>> FindAsync(
        IEnumerable<string> scripts, string release, CancellationToken cancel)
    {
        var loads = scripts.Where(script => script.Length + release.Length <= NameLengthMax)
            .Distinct(StringComparer.Ordinal).Where(_loader.HasPlaceFor).Take(ScriptsMax)
            .Select(script => (Script: script, Map: GetAsync(script, release))).ToList();
        Task all = Task.WhenAll(loads.Select(load => load.Map));
        await all.WaitAsync(WaitMax, time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var maps = new Dictionary<string, SourceMap>(StringComparer.Ordinal);
        foreach (var (script, loading) in loads)
        {
            // Use only the maps that have finished loading. A load throws if the cache was disposed, so skip all loads
            // in that case. Any other exception is a bug.
            if (loading.IsCompleted && !_stop.IsCancellationRequested && await loading is { } map) maps[script] = map;
        }

        return maps;
    }

    /// <remarks><c>_stop</c> is cancelled but not disposed, because requests in flight may still use its
    /// token.</remarks>
    public void Dispose()
    {
        _stop.Cancel();
        _loader.Dispose();
        Forget(_ => true);
    }

    private Task<SourceMap?> GetAsync(string script, string release)
    {
        lock (_gate)
        {
            if (_entries.TryGetValue((script, release), out var known) && !IsDue(known))
            {
                if (known.Map is not null) known.UsedAt = time.GetTimestamp();
                return known.Loading;
            }

            if (_waiting < LoadsWaitingMax && _loads.TryTake())
            {
                _waiting++;
                var entry = _entries[(script, release)] = new Entry();
                return entry.Loading = Task.Run(() => LoadAsync(script, release, entry));
            }
        }

        events.Failed(script, "busy", "too many concurrent source map lookups; later frames will be resolved");
        return Task.FromResult<SourceMap?>(null);
    }

    /// <summary>Whether the entry is a failed lookup that is old enough to be retried.</summary>
    private bool IsDue(Entry entry) => entry is { Map: null, UsedAt: { } failedAt }
        && options.Cache.RetryDelay > TimeSpan.Zero && time.GetElapsedTime(failedAt) >= options.Cache.RetryDelay;

    private async Task<SourceMap?> LoadAsync(string script, string release, Entry entry)
    {
        SourceMap? map = null;
        await _turns.WaitAsync(CancellationToken.None);
        try
        {
            _stop.Token.ThrowIfCancellationRequested();
            return map = await _loader.LoadAsync(script, release, _stop.Token);
        }
        finally
        {
            _turns.Release();
            Keep(script, entry, map);
        }
    }

    private void Keep(string script, Entry entry, SourceMap? map)
    {
        lock (_gate)
        {
            _waiting--;
            if (_stop.IsCancellationRequested) return;
            (entry.Map, entry.UsedAt) = (map, time.GetTimestamp());
            if (map is not null) events.Cached(script, 1);
            MakeRoom(entry);
            if (map is null || options.Cache is not { IdleMax: { } idle, CheckInterval: { Ticks: > 0 } every }) return;
            _sweep ??= time.CreateTimer(
                _ => Forget(one => one is { Map: not null, UsedAt: { } at } && time.GetElapsedTime(at) >= idle),
                null, every, every);
        }
    }

    /// <summary>Evicts entries until <see cref="EntriesMax"/> and <see cref="BytesMax"/> are met. For the entry limit,
    /// failed lookups are evicted first, so that made-up script names cannot evict real maps.</summary>
    private void MakeRoom(Entry newest)
    {
        while (_entries.Count > EntriesMax)
        {
            Remove(_entries.Where(one => one.Value.UsedAt is not null)
                .MinBy(one => (one.Value.Map is not null, one.Value.UsedAt)).Key);
        }

        var bytes = _entries.Values.Sum(entry => entry.Map?.Bytes ?? 0);
        if (bytes <= BytesMax) return;
        foreach (var (key, entry) in _entries.OrderBy(one => one.Value.UsedAt))
        {
            if (bytes <= BytesMax || entry.Map is null || entry == newest) continue;
            bytes -= entry.Map.Bytes;
            Remove(key);
        }
    }

    private void Forget(Func<Entry, bool> isOld)
    {
        lock (_gate)
        {
            foreach (var (key, entry) in _entries)
                if (isOld(entry)) Remove(key);
            if (_entries.Values.Any(entry => entry.Map is not null)) return;
            _sweep?.Dispose();
            _sweep = null;
        }
    }

    private void Remove((string Script, string Release) key)
    {
        if (_entries.Remove(key, out var entry) && entry.Map is not null) events.Cached(key.Script, -1);
    }

    /// <summary>A cached lookup. Accessed only under <c>_gate</c>.</summary>
    private sealed class Entry
    {
        public Task<SourceMap?> Loading { get; set; } = Task.FromResult<SourceMap?>(null);

        /// <summary>Null while the map is loading, or if loading failed.</summary>
        public SourceMap? Map { get; set; }

        /// <summary>When the map was last used, or when loading failed. Null while the map is loading.</summary>
        public long? UsedAt { get; set; }
    }
}
