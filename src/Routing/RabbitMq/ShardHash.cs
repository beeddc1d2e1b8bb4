using System.Buffers.Binary;
using System.Text;
using Weir.Protocol.Checksums;

namespace Weir.Routing.RabbitMq;

/// <summary>Decides which shard a fragment goes to, and how well a writer suits a shard. The result is the same on
/// every node and in every version.</summary>
/// <seealso href="docs/formats/fragment.md"/>
public static class ShardHash
{
    private const byte Separator = 0xff; // separates the hashed fields; UTF-8 text never has this byte

    /// <summary>Returns the shard for a node, tenant and partition. Their fragments always go to the same shard, which
    /// keeps them in order.</summary>
    /// <param name="shards">At least 1.</param>
    public static int ShardOf(string node, string tenant, int partition, int shards)
    {
        Span<byte> number = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(number, partition);
        var hash = Crc32C.Append(Crc32C.Append(TextHash(node, tenant), [Separator]), number);
        return (int)(Mix(hash) % (uint)shards);
    }

    /// <summary>The score of a writer for a shard, for rendezvous hashing.</summary>
    public static uint Score(string writer, string shard) => Mix(TextHash(writer, shard));

    private static uint TextHash(string first, string second) => Crc32C.Append(
        Crc32C.Append(Crc32C.Of(Encoding.UTF8.GetBytes(first)), [Separator]), Encoding.UTF8.GetBytes(second));

    /// <summary>Mixes the bits of a checksum, because similar texts have similar low bits.</summary>
    private static uint Mix(uint hash)
    {
        hash = (hash ^ (hash >> 16)) * 0x85ebca6b;
        hash = (hash ^ (hash >> 13)) * 0xc2b2ae35;
        return hash ^ (hash >> 16);
    }
}
