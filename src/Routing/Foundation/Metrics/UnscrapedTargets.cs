namespace Weir.Routing.Foundation.Metrics;

/// <summary>Tracks which scrape targets have not been scraped since a <c>series_guard</c> was last configured, so that
/// the guard can reserve room for their series. Each such configuration begins a new "round". Thread-safe.</summary>
internal sealed class UnscrapedTargets
{
    /// <summary>A target that is added within this time after <see cref="BeginRound"/> counts as not yet scraped. Later
    /// targets do not, or new ones could keep the set from ever becoming empty.</summary>
    internal static readonly TimeSpan DiscoveryTime = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly HashSet<object> _all = [];
    private readonly HashSet<object> _unscraped = [];
    private volatile bool _isEmpty = true;
    private volatile int _round;
    private long? _roundBegan;

    public bool IsEmpty => _isEmpty;

    public int Round => _round;

    public void Add(object target, TimeProvider time)
    {
        lock (_gate)
        {
            _all.Add(target);
            if (_roundBegan is null || time.GetElapsedTime(_roundBegan.Value) > DiscoveryTime) return;
            _unscraped.Add(target);
            _isEmpty = false;
        }
    }

    public void Remove(object target)
    {
        lock (_gate)
        {
            _all.Remove(target);
            NoteScraped(target, _round);
        }
    }

    /// <param name="round">The value of <see cref="Round"/> when the scrape began to send its samples. A scrape with an
    /// older value does not count.</param>
    public void NoteScraped(object target, int round)
    {
        if (_isEmpty) return;
        lock (_gate)
        {
            if (round == _round) _unscraped.Remove(target);
            _isEmpty = _unscraped.Count == 0;
        }
    }

    public void BeginRound(TimeProvider time)
    {
        lock (_gate)
        {
            _round++;
            _roundBegan = time.GetTimestamp();
            _unscraped.UnionWith(_all);
            _isEmpty = _unscraped.Count == 0;
        }
    }
}
