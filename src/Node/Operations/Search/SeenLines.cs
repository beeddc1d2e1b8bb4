using Weir.Protocol.Checksums;

namespace Weir.Node.Operations.Search;

/// <summary>Remembers the last lines by a hash: a line that goes to two destinations was written once.</summary>
internal sealed class SeenLines
{
    /// <summary>At least so many are remembered, and at most twice as many: about 10 MB.</summary>
    private const int LinesMin = 200_000;

    private HashSet<ulong> _newer = [];
    private HashSet<ulong> _older = [];

    /// <param name="stream">A hash of its labels.</param>
    /// <returns>False when it was seen.</returns>
    public bool TryAdd(ulong stream, long timestamp, ReadOnlySpan<byte> line)
    {
        // The odd factor spreads the bits of times that are close.
        var hash = TableHash.Of(line, stream) ^ unchecked((ulong)timestamp * 0x9E3779B97F4A7C15);
        if (_older.Contains(hash) || !_newer.Add(hash)) return false;
        if (_newer.Count < LinesMin) return true;
        (_older, _newer) = (_newer, _older);
        _newer.Clear();
        return true;
    }
}
