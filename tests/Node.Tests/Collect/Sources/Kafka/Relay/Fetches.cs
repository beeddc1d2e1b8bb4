using System.Buffers.Binary;
using System.IO.Compression;
using Weir.Node.Collect.Sources.Kafka.Relay;
using Weir.Protocol.Checksums;

namespace Weir.Node.Tests.Collect.Sources.Kafka.Relay;

/// <summary>Writes batches and fetch responses. <see cref="KafkaMemoryTests"/> covers the same formats with
/// librdkafka's producer and broker.</summary>
internal static class Fetches
{
    /// <summary>A batch whose records are zeros, which the filter does not read.</summary>
    public static byte[] Batch(long offset, int messages, int recordBytes, bool isCompressed = true)
    {
        byte[] batch = [.. new byte[61], .. isCompressed ? Gzip(new byte[recordBytes]) : new byte[recordBytes]];
        BinaryPrimitives.WriteInt64BigEndian(batch, offset);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(8), batch.Length - 12);
        batch[16] = 2;
        batch[22] = (byte)(isCompressed ? Codec.Gzip : Codec.None);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(23), messages - 1);
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(57), messages);
        BinaryPrimitives.WriteUInt32BigEndian(batch.AsSpan(17), Crc32C.Of(batch.AsSpan(21)));
        return batch;
    }

    /// <summary>A compressed message with a key, in the format 0 or 1.</summary>
    public static byte[] OldMessage(long offset, byte format, int innerBytes)
    {
        var value = Gzip(new byte[innerBytes]);
        byte[] rest =
        [
            .. Int(0), format, (byte)Codec.Gzip, .. new byte[format * 8], .. Int(3), .. "key"u8,
            .. Int(value.Length), .. value,
        ];
        return [.. Int(0), .. Int((int)offset), .. Int(rest.Length), .. rest];
    }

    /// <summary>A response after its correlation id, with one topic, and something in every optional field.</summary>
    /// <param name="lengthWidth">Pads the varint before each partition's records to this many bytes.</param>
    public static byte[] Response(int version, (short Error, byte[] Records)[] partitions, int lengthWidth = 5)
    {
        var isFlexible = version >= 12;
        byte[] tags = isFlexible ? [1, 7, 2, 0xAA, 0xBB] : [];
        byte[] Count(int count) => isFlexible ? [(byte)(count + 1)] : Int(count);
        byte[] Since(int first, byte[] field) => version >= first ? field : [];
        byte[] name = version >= 13 ? new byte[16] : [.. Count(4)[^(isFlexible ? 1 : 2)..], .. "logs"u8];

        List<byte> body = [.. tags, .. Since(1, Int(0)), .. Since(7, new byte[6]), .. Count(1), .. name];
        body.AddRange(Count(partitions.Length));
        foreach (var (index, (error, records)) in partitions.Index())
        {
            body.AddRange([.. Int(index), .. Int(error)[2..], .. new byte[8], .. Since(4, new byte[8])]);
            body.AddRange([.. Since(5, new byte[8]), .. Since(4, [.. Count(1), .. new byte[16], .. tags])]);
            body.AddRange(Since(11, Int(-1)));
            body.AddRange(isFlexible ? Varint(records.Length + 1, lengthWidth) : Int(records.Length));
            body.AddRange([.. records, .. tags]);
        }

        return [.. body, .. tags, .. tags];
    }

    public static byte[] Gzip(byte[] plain)
    {
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Optimal)) gzip.Write(plain);
        return packed.ToArray();
    }

    public static byte[] Int(int value)
    {
        var bytes = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    private static IEnumerable<byte> Varint(long value, int width) =>
        Enumerable.Range(0, width).Select(i => (byte)(((value >> (7 * i)) & 0x7F) + (i < width - 1 ? 0x80 : 0)));
}
