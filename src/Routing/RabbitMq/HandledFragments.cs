using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.RabbitMq;

/// <summary>Remembers the finished fragments of a lane across sessions, so that a redelivered fragment is not sent
/// again. Thread-safe.</summary>
/// <remarks>Remembers each fragment and not just the highest sequence, because a later fragment can finish first, for
/// example when the earlier one becomes a dead letter. A redelivered fragment that is no longer remembered is in doubt,
/// so the endpoint is queried before it is sent.</remarks>
/// <param name="endpoint">The name of the lane's endpoint.</param>
/// <param name="repeated">Counts entries that are not sent again.</param>
internal sealed class HandledFragments(string endpoint, HandoverNotes ledger, Metric repeated)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Node, long Epoch, int Partition), Source> _sources = [];
    private readonly HashSet<(Source Source, long Sequence)> _handled = [];
    private readonly Queue<(Source Source, long Sequence)> _order = new();

    /// <returns>Whether the fragment was finished before and must not be sent. It is then counted.</returns>
    public bool TrySkip(FragmentMessage fragment)
    {
        if (!Contains(fragment.Fields)) return false;
        repeated.Add((long)fragment.Header.EntryCount);
        return true;
    }

    /// <summary>Records finished fragments, here and in the ledger. Call it before their messages are
    /// acknowledged.</summary>
    public void Add(IReadOnlyList<LaneEntry> done)
    {
        ledger.Settled(endpoint, done);
        foreach (var entry in done) Add(entry.Message.Content.Fields);
    }

    private void Add(FragmentFields fragment)
    {
        lock (_gate)
        {
            var key = (fragment.Node, fragment.Epoch, fragment.Partition);
            if (!_sources.TryGetValue(key, out var source)) _sources[key] = source = new Source(key);
            if (!_handled.Add((source, fragment.Sequence))) return;
            _order.Enqueue((source, fragment.Sequence));
            source.Count++;
            if (_order.Count > ShardLimits.HandledMax) Forget(_order.Dequeue());
        }
    }

    private bool Contains(FragmentFields fragment)
    {
        lock (_gate)
        {
            return _sources.TryGetValue((fragment.Node, fragment.Epoch, fragment.Partition), out var source)
                && _handled.Contains((source, fragment.Sequence));
        }
    }

    private void Forget((Source Source, long Sequence) oldest)
    {
        _handled.Remove(oldest);
        if (--oldest.Source.Count == 0) _sources.Remove(oldest.Source.Key);
    }

    private sealed class Source((string Node, long Epoch, int Partition) key)
    {
        public (string Node, long Epoch, int Partition) Key => key;

        public int Count { get; set; }
    }
}
