using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Sharding;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.RabbitMq;

/// <summary>The finished fragments of a lane. They are remembered longer than a session, so that a replay is not sent
/// again. Any thread can use it.</summary>
/// <remarks>It remembers single fragments, not the last one: the second of two can finish first, for example when
/// the first becomes a dead letter. When a fragment was forgotten and is replayed, it is in doubt, and the
/// endpoint is asked first.</remarks>
/// <param name="endpoint">The lane's.</param>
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

    /// <summary>Before their messages are acknowledged.</summary>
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
