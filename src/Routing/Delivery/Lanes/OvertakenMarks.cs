using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Which newer samples a lane may have sent to the endpoint before a push. This decides whether "out of
/// order" can mean "already stored".</summary>
internal enum SendOrder : byte
{
    /// <summary>No newer samples have been sent.</summary>
    Newest,

    /// <summary>Later pushes may have been sent, but only after this one had ended. A kill has lost this push's
    /// acknowledgement.</summary>
    Followed,

    /// <summary>Any newer samples may have been sent, because this push has samples that were moved or
    /// resent.</summary>
    Overtaken,
}

/// <summary>For each lane of samples, the last fragment that has entered it out of order. Thread-safe.</summary>
/// <seealso href="docs/formats/spool.md"/>
internal sealed class OvertakenMarks(IEnumerable<SourcePosition> stored, ISourcePositions positions)
{
    private const string Prefix = "overtaken 1 ";

    private readonly Lock _gate = new();
    private readonly Dictionary<SourceKey, long> _marks = stored
        .Where(row => row.Source.Key.StartsWith(Prefix, StringComparison.Ordinal))
        .ToDictionary(row => row.Source, row => row.Offset);

    public bool Covers(LaneKey lane, long fragmentId)
    {
        lock (_gate) return _marks.Count > 0 && fragmentId <= _marks.GetValueOrDefault(GetKey(lane));
    }

    /// <summary>Marks a lane's fragments up to this id as overtaken. Ignores lanes of other signals, and never lowers a
    /// mark.</summary>
    public void Raise(LaneKey lane, long fragmentId)
    {
        if (FragmentKinds.Of(lane.Destination) != FragmentKind.RemoteWrite) return;
        var key = GetKey(lane);
        lock (_gate)
        {
            if (fragmentId <= _marks.GetValueOrDefault(key)) return;
            _marks[key] = fragmentId;
            positions.Begin(new SourcePosition(key, fragmentId, "")).Release();
        }
    }

    /// <summary>Removes the marks of all lanes except the given ones.</summary>
    public void Keep(IEnumerable<LaneKey> lanes)
    {
        lock (_gate)
        {
            if (_marks.Count == 0) return;
            foreach (var key in _marks.Keys.Except(lanes.Select(GetKey)).ToList())
            {
                _marks.Remove(key);
                positions.Forget(key);
            }
        }
    }

    private static SourceKey GetKey(LaneKey lane) =>
        new(lane.Destination, $"{Prefix}{Uri.EscapeDataString(lane.Endpoint)} {Uri.EscapeDataString(lane.Tenant)}");
}
