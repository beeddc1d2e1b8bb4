using System.Buffers.Binary;
using System.IO.Compression;
using Weir.Protocol.Collections;
using Weir.Protocol.Snappy;
using ZstdSharp;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>The compression of a batch, as its attributes encode it.</summary>
internal enum Codec { None, Gzip, Snappy, Lz4, Zstd }

/// <summary>Finds the size of a batch's records after decompression, without storing them.</summary>
/// <remarks>Malformed data gives the size up to the defect. librdkafka reports it.</remarks>
internal static class DecompressedSize
{
    private const int ScratchBytes = 256 * 1024;

    /// <summary>The Java client's framing of Snappy begins with this mark and two version numbers.</summary>
    private static readonly byte[] SnappyJavaMark = [0x82, .. "SNAPPY\0"u8];

    /// <param name="bytesMax">A result above this may be less than the real size.</param>
    public static long Of(Codec codec, ReadOnlySpan<byte> data, long bytesMax) => codec switch
    {
        Codec.Gzip => OfGzip(data, bytesMax),
        Codec.Snappy => OfSnappy(data),
        Codec.Lz4 => OfLz4(data),
        Codec.Zstd => OfZstd(data),
        _ => 0,
    };

    /// <remarks>The size in gzip's trailer is of no use, because it covers only the last of several members.</remarks>
    private static unsafe long OfGzip(ReadOnlySpan<byte> data, long bytesMax)
    {
        if (data.IsEmpty) return 0;
        fixed (byte* start = data)
        {
            using var gzip = new GZipStream(new UnmanagedMemoryStream(start, data.Length), CompressionMode.Decompress);
            return Count(gzip, bytesMax);
        }
    }

    private static long Count(GZipStream gzip, long bytesMax)
    {
        var scratch = BufferPool.Rent(ScratchBytes);
        var size = 0L;
        try
        {
            for (var read = 1; read > 0 && size <= bytesMax; size += read) read = gzip.Read(scratch);
        }
        catch (InvalidDataException)
        {
            // The size so far is all that librdkafka can decompress.
        }

        BufferPool.Return(scratch);
        return size;
    }

    private static long OfSnappy(ReadOnlySpan<byte> data)
    {
        const int headerBytes = 16;
        if (data.Length < headerBytes || !data.StartsWith(SnappyJavaMark)) return OfSnappyBlock(data);
        var size = 0L;
        for (data = data[headerBytes..]; BinaryPrimitives.TryReadUInt32BigEndian(data, out var length);)
        {
            data = data[sizeof(uint)..];
            if (length > data.Length) break;
            size += OfSnappyBlock(data[..(int)length]);
            data = data[(int)length..];
        }

        return size;
    }

    private static int OfSnappyBlock(ReadOnlySpan<byte> block) =>
        SnappyDecoder.TryGetUncompressedLength(block, out var length) ? length : 0;

    /// <seealso href="https://github.com/lz4/lz4/blob/dev/doc/lz4_Frame_format.md"/>
    private static long OfLz4(ReadOnlySpan<byte> frame)
    {
        const int headerBytesMin = 7;
        const uint isStored = 0x8000_0000;
        if (frame.Length < headerBytesMin) return 0;
        var flags = frame[4];
        var blockChecksumBytes = (flags & 0x10) != 0 ? 4 : 0;
        var contentSizeBytes = (flags & 0x08) != 0 ? 8 : 0;
        var dictionaryIdBytes = (flags & 0x01) != 0 ? 4 : 0;
        var size = 0L;
        for (var at = headerBytesMin + contentSizeBytes + dictionaryIdBytes; at + sizeof(uint) <= frame.Length;)
        {
            var header = BinaryPrimitives.ReadUInt32LittleEndian(frame[at..]);
            var length = (int)(header & ~isStored);
            at += sizeof(uint);
            if (header == 0 || length > frame.Length - at) break;
            size += (header & isStored) != 0 ? length : OfLz4Block(frame.Slice(at, length));
            at += length + blockChecksumBytes;
        }

        return size;
    }

    /// <summary>Adds up the lengths of a block's literals and matches.</summary>
    private static long OfLz4Block(ReadOnlySpan<byte> block)
    {
        const int matchOffsetBytes = 2;
        const int matchLengthMin = 4;
        var size = 0L;
        for (var at = 0; at < block.Length;)
        {
            var token = block[at++];
            var literals = ReadLz4Length(block, token >> 4, ref at);
            size += literals;
            if (at + literals + matchOffsetBytes > block.Length) break; // the last sequence has no match
            at += (int)literals + matchOffsetBytes;
            size += matchLengthMin + ReadLz4Length(block, token & 0x0F, ref at);
        }

        return size;
    }

    private static long ReadLz4Length(ReadOnlySpan<byte> block, int nibble, ref int at)
    {
        long length = nibble;
        for (var goesOn = nibble == 0x0F; goesOn && at < block.Length; at++)
        {
            length += block[at];
            goesOn = block[at] == 0xFF;
        }

        return length;
    }

    /// <remarks>The Java client's frames do not state their size, so zstd's bound counts 128 KiB for each block. That
    /// is close for a large batch. A small one is decompressed. A streaming decoder would be exact for both, but it
    /// allocates a window whose size the producer chooses.</remarks>
    private static long OfZstd(ReadOnlySpan<byte> frames)
    {
        var scratch = BufferPool.Rent(ScratchBytes);
        try
        {
            using var zstd = new Decompressor();
            if (zstd.TryUnwrap(frames, scratch, out var written)) return written;
            return (long)Math.Min(Decompressor.GetDecompressedSize(frames), 1UL << 48);
        }
        catch (ZstdException)
        {
            return 0;
        }
        finally
        {
            BufferPool.Return(scratch);
        }
    }
}
