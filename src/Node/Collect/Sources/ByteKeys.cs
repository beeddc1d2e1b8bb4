using System.Buffers.Binary;
using Weir.Protocol.Checksums;

namespace Weir.Node.Collect.Sources;

/// <summary>Compares byte arrays as dictionary keys, and allows lookups by span without a copy.</summary>
internal sealed class ByteKeys : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
    public static readonly ByteKeys Instance = new();

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int GetHashCode(byte[] key) => GetHashCode(key.AsSpan());

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();

    /// <summary>Hashes a key with FNV-1a, eight bytes at a time. Keys are short, and about 20 are hashed for each log
    /// entry. XXH3 takes up to twice as long for such keys.</summary>
    public int GetHashCode(ReadOnlySpan<byte> key)
    {
        var hash = Fnv1a.Start ^ (ulong)key.Length;
        for (; key.Length >= 8; key = key[8..]) hash = Fnv1a.Add(hash, BinaryPrimitives.ReadUInt64LittleEndian(key));
        hash = Fnv1a.Add(hash, key);
        return (int)(hash ^ (hash >> 32));
    }
}
