using Google.Protobuf;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>Sets of nodes, with one bit for each slot: 625 bytes for 5,000 hosts.</summary>
internal static class NodeSet
{
    public static ByteString Add(ByteString set, int slot)
    {
        if (slot / 8 < set.Length && (set[slot / 8] & (1 << (slot % 8))) != 0) return set;
        var bits = Copy(set, slot / 8 + 1);
        bits[slot / 8] |= (byte)(1 << (slot % 8));
        return UnsafeByteOperations.UnsafeWrap(bits);
    }

    public static ByteString Unite(ByteString one, ByteString other)
    {
        var bits = Copy(one, other.Length);
        for (var i = 0; i < other.Length; i++) bits[i] |= other[i];
        return UnsafeByteOperations.UnsafeWrap(bits);
    }

    /// <returns>Empty if they share no node.</returns>
    public static ByteString Intersect(ByteString one, ByteString other)
    {
        var bits = new byte[Math.Min(one.Length, other.Length)];
        for (var i = 0; i < bits.Length; i++) bits[i] = (byte)(one[i] & other[i]);
        return ByteString.CopyFrom(bits.AsSpan().TrimEnd((byte)0));
    }

    private static byte[] Copy(ByteString set, int lengthMin)
    {
        var bits = new byte[Math.Max(set.Length, lengthMin)];
        set.CopyTo(bits, 0);
        return bits;
    }
}
