using System.Collections.Concurrent;
using System.Diagnostics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <summary>A row of the routes table: a destination, tenant and partition, with one lane for each endpoint.</summary>
internal sealed class Route(long id, FragmentKey key)
{
    public long Id { get; } = id;

    public FragmentKey Key { get; } = key;

    /// <summary>The route's lanes, by endpoint name.</summary>
    public ConcurrentDictionary<string, SpoolLane> Lanes { get; } = new(StringComparer.Ordinal);
}

/// <summary>A row of the lanes table, with the size of the lane's backlog. The committing thread changes the counts,
/// and other threads read them.</summary>
internal sealed class SpoolLane(long id, LaneKey key)
{
    private long _fragments;
    private long _bytes;
    private long _entries;

    public long Id { get; } = id;

    public LaneKey Key { get; } = key;

    public long Fragments => Volatile.Read(ref _fragments);

    /// <summary>Size of the records, with their headers.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    public long Entries => Volatile.Read(ref _entries);

    public void Count(long fragments, long bytes, long entries)
    {
        Interlocked.Add(ref _entries, entries);
        var (owed, length) = (Interlocked.Add(ref _fragments, fragments), Interlocked.Add(ref _bytes, bytes));
        Debug.Assert(owed >= 0 && length >= 0, "a fragment was acknowledged twice");
    }
}
