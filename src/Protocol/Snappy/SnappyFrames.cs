using System.Buffers.Binary;
using Weir.Protocol.Checksums;

namespace Weir.Protocol.Snappy;

/// <summary>Reads the Snappy framing format, which splits a stream into blocks with checksums.</summary>
public static class SnappyFrames
{
    /// <summary>The size of a frame's header, which has the frame's type and the length of its content.</summary>
    private const int HeaderBytes = 4;

    private const int ChecksumBytes = 4;

    /// <summary>The maximum uncompressed size of a frame's content.</summary>
    private const int ContentBytesMax = 64 * 1024;

    private const byte Compressed = 0;
    private const byte Uncompressed = 1;

    /// <summary>Frames of this type and above may be skipped. Unknown types below it are errors.</summary>
    private const byte Skippable = 0x80;

    /// <summary>The first frame of a stream: type 0xff, 6 bytes, "sNaPpY".</summary>
    private static ReadOnlySpan<byte> Identifier => [0xff, 6, 0, 0, 0x73, 0x4e, 0x61, 0x50, 0x70, 0x59];

    /// <summary>Whether the bytes are in the framing format. No valid raw block begins in the same way.</summary>
    public static bool IsStream(ReadOnlySpan<byte> bytes) => bytes.StartsWith(Identifier);

    /// <summary>Adds up the uncompressed lengths that the frames state, so that callers can check the total before they
    /// allocate.</summary>
    /// <returns>False when a frame is malformed.</returns>
    public static bool TryGetUncompressedLength(ReadOnlySpan<byte> stream, out long length)
    {
        length = 0;
        while (!stream.IsEmpty)
        {
            if (!TryReadFrame(ref stream, out var type, out var content) || !TryGetLength(type, content, out var more))
                return false;
            length += more;
        }

        return true;
    }

    /// <param name="destination">At least as long as the frames state.</param>
    /// <returns>False when a frame is malformed, or does not fit.</returns>
    public static bool TryDecompress(ReadOnlySpan<byte> stream, Span<byte> destination, out int written)
    {
        written = 0;
        while (!stream.IsEmpty)
        {
            if (!TryReadFrame(ref stream, out var type, out var content) || !TryGetLength(type, content, out var length)
                || length > destination.Length - written) return false;
            if (type >= Skippable) continue;
            var packed = content[ChecksumBytes..];
            var to = destination.Slice(written, length);
            if (type == Uncompressed) packed.CopyTo(to);
            else if (!SnappyDecoder.TryDecompress(packed, to, out _)) return false;
            if (BinaryPrimitives.ReadUInt32LittleEndian(content) != Mask(Crc32C.Of(to))) return false;
            written += length;
        }

        return true;
    }

    private static bool TryReadFrame(ref ReadOnlySpan<byte> stream, out byte type, out ReadOnlySpan<byte> content)
    {
        type = 0;
        content = default;
        if (stream.Length < HeaderBytes) return false;
        var header = BinaryPrimitives.ReadUInt32LittleEndian(stream);
        var length = (int)(header >> 8);
        if (length > stream.Length - HeaderBytes) return false;
        type = (byte)header;
        content = stream.Slice(HeaderBytes, length);
        stream = stream[(HeaderBytes + length)..];
        return true;
    }

    private static bool TryGetLength(byte type, ReadOnlySpan<byte> content, out int length)
    {
        length = 0;
        if (type >= Skippable) return true;
        if (type > Uncompressed || content.Length < ChecksumBytes) return false;
        var packed = content[ChecksumBytes..];
        if (type == Uncompressed) length = packed.Length;
        else if (!SnappyDecoder.TryGetUncompressedLength(packed, out length)) return false;
        return length <= ContentBytesMax;
    }

    /// <summary>Masks a checksum as the format requires, because a CRC is weak over data that contains its own
    /// CRC.</summary>
    private static uint Mask(uint checksum) => ((checksum >> 15) | (checksum << 17)) + 0xa282ead8;
}
