namespace Weir.Routing.Foundation.Metrics;

/// <summary>Tracks the targets of all components that have not been scraped in the current round. A round begins
/// whenever a <c>series_guard</c> is configured, as at startup. Thread-safe.</summary>
internal sealed class UnscrapedTargets
{
    /// <summary>Targets that are added within this time of a round's start belong to the round. Counting later ones
    /// would prolong it without end.</summary>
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

    /// <param name="round">The round in which the scrape began to send its samples.</param>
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
