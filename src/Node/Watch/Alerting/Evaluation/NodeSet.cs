using Google.Protobuf;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Bit sets of nodes, indexed by each node's slot number. A set takes 625 bytes for 5,000 hosts.</summary>
internal static class NodeSet
{
    public static bool Contains(ByteString set, int slot) =>
        slot / 8 < set.Length && (set[slot / 8] & (1 << (slot % 8))) != 0;

    public static ByteString Add(ByteString set, int slot)
    {
        if (Contains(set, slot)) return set;
        var bits = Copy(set, slot / 8 + 1);
        bits[slot / 8] |= (byte)(1 << (slot % 8));
        return UnsafeByteOperations.UnsafeWrap(bits);
    }

    /// <summary>Adds the nodes that have lately reported lines of a series.</summary>
    public static ByteString AddContributors(ByteString set, CountSeries series)
    {
        var bits = Copy(set, Math.Max(series.Nodes.Length, series.EarlierNodes.Length));
        for (var i = 0; i < series.Nodes.Length; i++) bits[i] |= series.Nodes[i];
        for (var i = 0; i < series.EarlierNodes.Length; i++) bits[i] |= series.EarlierNodes[i];
        return UnsafeByteOperations.UnsafeWrap(bits);
    }

    private static byte[] Copy(ByteString set, int lengthMin)
    {
        var bits = new byte[Math.Max(set.Length, lengthMin)];
        set.CopyTo(bits, 0);
        return bits;
    }
}
