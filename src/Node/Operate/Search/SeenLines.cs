using System.Runtime.InteropServices;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Checksums;
using Weir.Routing.Delivery;

namespace Weir.Node.Operate.Search;

/// <summary>Detects duplicate lines by the hashes of the most recent ones, so that a line that goes to two destinations
/// counts once.</summary>
internal sealed class SeenLines
{
    /// <summary>The minimum number of remembered lines. At most twice as many are kept, which needs about 10
    /// MB.</summary>
    private const int LinesMin = 200_000;

    private HashSet<ulong> _newer = [];
    private HashSet<ulong> _older = [];

    /// <summary>Lets a line that goes to two destinations count once, as in the local copy.</summary>
    /// <returns>Null if the node has only one destination for lines.</returns>
    public static LinePredicate? CreateFilter(NodeDelivery delivery)
    {
        if (delivery.Destinations.Count(one => LogFragments.HasLines(one.Id)) <= 1) return null;
        var seen = new SeenLines();
        return (tenant, stream, timestamp, line) =>
            seen.TryAdd(TableHash.Of(MemoryMarshal.AsBytes(tenant.AsSpan()), stream.Hash), timestamp, line);
    }

    /// <param name="stream">A hash of the line's stream labels.</param>
    /// <returns>False if the line was seen before.</returns>
    public bool TryAdd(ulong stream, long timestamp, ReadOnlySpan<byte> line)
    {
        // Multiplying by this odd constant spreads the bits of close timestamps.
        var hash = TableHash.Of(line, stream) ^ unchecked((ulong)timestamp * 0x9E3779B97F4A7C15);
        if (_older.Contains(hash) || !_newer.Add(hash)) return false;
        if (_newer.Count < LinesMin) return true;
        (_older, _newer) = (_newer, _older);
        _newer.Clear();
        return true;
    }
}
