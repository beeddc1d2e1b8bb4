using System.Runtime.InteropServices;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Spool;

/// <param name="Since">See <see cref="StreamCounts.EdgesSince"/>.</param>
internal sealed record EdgeSnapshot(Dictionary<StreamHour, StreamEdge> Edges, long Since);

/// <summary>Keeps a <see cref="StreamEdge"/> for each stream and hour that has recently received entries. An edge says
/// where the counted entries end, so that an audit can tell them from entries that are read while it runs. The edges
/// are only in memory, so they cost no disk write. Guarded by the spool's lock.</summary>
internal sealed class EdgeTable
{
    /// <summary>The most edges that are kept, about 1 MB. Each stream may have two, because it has an edge in both
    /// hours when the hour changes.</summary>
    private const int EdgesMax = 2 * StreamTable.StreamsMax;

    /// <summary>An edge is dropped after it has been idle for one to two times this period.</summary>
    private const long IdleNanoseconds = 300 * UnixNanoseconds.PerSecond;

    private readonly Dictionary<StreamHour, (StreamEdge Edge, long AddedAt)> _edges = [];
    private readonly List<(StreamHour At, StreamEdge Edge)> _current = []; // added by the current transaction
    private long? _since;
    private long _now;
    private long _sweptAt;

    public void Begin(DateTimeOffset now)
    {
        _now = UnixNanoseconds.Of(now);
        _since ??= _now;
    }

    public void Add(StreamHour at, in StreamEdge edge)
    {
        if (edge.Entries > 0) _current.Add((at, edge));
    }

    public void Committed()
    {
        foreach (var (at, edge) in _current)
        {
            ref var known = ref CollectionsMarshal.GetValueRefOrAddDefault(_edges, at, out _);
            known.Edge = known.Edge.Append(edge);
            known.AddedAt = _now;
        }

        _current.Clear();
        if (_edges.Count > EdgesMax) Clear();
        if (_now - _sweptAt < IdleNanoseconds) return;
        foreach (var (at, known) in _edges)
        {
            if (known.AddedAt >= _sweptAt) continue;
            _edges.Remove(at);
            _since = Math.Max(_since ?? 0, known.AddedAt);
        }

        _sweptAt = _now;
    }

    /// <summary>Drops the edges of the current transaction, after it has failed.</summary>
    public void Forget() => _current.Clear();

    /// <summary>Drops all edges. Call it after counts were removed, because the edges may then describe entries that no
    /// longer count.</summary>
    public void Clear()
    {
        _edges.Clear();
        _since = _now;
    }

    public EdgeSnapshot Copy(DateTimeOffset now) =>
        new(_edges.ToDictionary(pair => pair.Key, pair => pair.Value.Edge), _since ?? UnixNanoseconds.Of(now));
}
