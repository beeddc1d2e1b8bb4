using System.Collections.Concurrent;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Delivery.Counting;

/// <summary>Follows the entries of each stream from batch to batch, so that a level rule counts a multi-line entry
/// once, and a stack trace under a warning does not count as an error. Thread-safe.</summary>
internal sealed class StreamLevels
{
    /// <summary>The most streams that are followed. Above it, all state is dropped, and each stream's next line is
    /// classified on its own.</summary>
    private const int StreamsMax = 20_000;

    private readonly ConcurrentDictionary<(string Destination, string Tenant, LabelSet Labels), Follower> _streams = [];
    private int _count;

    /// <param name="last">The result of the last call for these labels, which is usually still right.</param>
    public Follower Find(Follower? last, string destination, string tenant, LabelSet labels)
    {
        if (last is { IsForgotten: false } && last.Tenant == tenant && last.Destination == destination) return last;
        var key = (destination, tenant, labels);
        if (_streams.TryGetValue(key, out var known)) return known;
        if (Interlocked.Increment(ref _count) > StreamsMax)
        {
            _count = 0;
            foreach (var (old, _) in _streams)
                if (_streams.TryRemove(old, out var follower)) follower.IsForgotten = true;
        }

        return _streams.GetOrAdd(key, new Follower(destination, tenant, LineLevels.OfStream(labels)));
    }

    /// <summary>The state of one stream. It has no lock, because two sources that write one stream at once mix their
    /// entries anyway.</summary>
    internal sealed class Follower(string destination, string tenant, LineLevel? ofStream)
    {
        private EntryLevels _levels;

        public string Destination => destination;

        public string Tenant => tenant;

        public bool IsForgotten { get; set; }

        public LineLevel Next(LogBatch batch, in Entry entry) =>
            _levels.Next(ofStream, batch.Metadata(entry), batch.Line(entry), entry.Timestamp);
    }
}
