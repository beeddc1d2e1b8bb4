using System.Buffers.Binary;
using Weir.Protocol.Checksums;

namespace Weir.Protocol.Fragments;

/// <summary>The format of a fragment's payload after decompression.</summary>
public enum FragmentKind : byte
{
    /// <summary>A Loki <c>PushRequest</c>.</summary>
    LokiPush = 1,

    /// <summary>A Prometheus remote-write 1.0 <c>WriteRequest</c>.</summary>
    RemoteWrite = 2,

    /// <summary>An OTLP <c>ExportLogsServiceRequest</c>.</summary>
    OtlpLogs = 3,

    /// <summary>An OTLP <c>ExportMetricsServiceRequest</c>.</summary>
    OtlpMetrics = 4,

    /// <summary>An OTLP <c>ExportTraceServiceRequest</c>.</summary>
    OtlpTraces = 5,
}

/// <summary>The reason why a fragment or its header could not be read.</summary>
public enum FragmentFault
{
    None,

    /// <summary>The input ends inside the header or the payload. Either a write was interrupted, or more bytes are
    /// still to come.</summary>
    Incomplete,

    /// <summary>The input does not begin with the magic number of a fragment.</summary>
    NotAFragment,

    /// <summary>Written by a later version that this one cannot read.</summary>
    UnknownVersion,

    /// <summary>The checksum or the length of the header or of the payload is wrong, or the named fields are
    /// invalid.</summary>
    Corrupt,

    /// <summary>The header states a payload length above <see cref="FragmentHeader.BytesMax"/>, or a negative length or
    /// count.</summary>
    TooLarge,
}

/// <summary>The header before each fragment's Snappy block, in storage and in transport.</summary>
/// <remarks>The fixed header has no tenant or destination. The store or transport of the fragment records
/// them.</remarks>
/// <seealso href="docs/formats/fragment.md"/>
public readonly record struct FragmentHeader
{
    /// <summary>Bytes of the fixed part; <see cref="FragmentFields"/> may follow it.</summary>
    public const int Bytes = 48;

    /// <summary>The maximum size of a payload, compressed or not: 64 MiB. Fragments are normally cut at 1 MiB, but a
    /// huge line may exceed that.</summary>
    public const int BytesMax = 64 * 1024 * 1024;

    /// <summary>Longest header, fields included.</summary>
    public const int HeaderBytesMax = 4096;

    private const uint Magic = 0x47_46_52_57; // "WRFG" in little-endian byte order
    private const byte Version = 1;
    private const int HeaderChecksumAt = 44;

    public FragmentHeader() => HeaderLength = Bytes;

    /// <summary>Creates the header for a message without countable entries, because it has none or cannot be
    /// read.</summary>
    public static FragmentHeader WithoutEntries(int payloadLength) => new()
    {
        Kind = FragmentKind.LokiPush,
        PayloadLength = payloadLength,
        UncompressedLength = 0,
        EntryCount = 0,
        LineBytes = 0,
        TimestampMin = 0,
        TimestampMax = 0,
        PayloadChecksum = 0,
    };

    public required FragmentKind Kind { get; init; }

    /// <summary>Bytes of the Snappy block that follows the header.</summary>
    public required int PayloadLength { get; init; }

    /// <summary>Bytes of the block once decompressed.</summary>
    public required int UncompressedLength { get; init; }

    /// <summary>The number of log entries or samples, or of OTLP log records, data points or spans.</summary>
    public required int EntryCount { get; init; }

    /// <summary>The size that rate and batch limits apply to. For a Loki push, this is the bytes of the log lines
    /// without labels. For all other kinds, it is the uncompressed size of the payload.</summary>
    public required int LineBytes { get; init; }

    /// <summary>Earliest timestamp, nanoseconds since the Unix epoch.</summary>
    public required long TimestampMin { get; init; }

    /// <summary>Latest timestamp, nanoseconds since the Unix epoch.</summary>
    public required long TimestampMax { get; init; }

    /// <summary>CRC-32C of the Snappy block.</summary>
    public required uint PayloadChecksum { get; init; }

    /// <summary>The length of the header that was read, which is also the offset of the payload.</summary>
    public int HeaderLength { get; private init; }

    /// <summary>Whether the payload has the length and the checksum that this header states.</summary>
    public bool IsIntact(ReadOnlySpan<byte> payload) =>
        payload.Length == PayloadLength && Crc32C.Of(payload) == PayloadChecksum;

    /// <param name="destination">At least <see cref="Bytes"/> bytes.</param>
    public void Write(Span<byte> destination) => Write(destination[..Bytes], Bytes);

    /// <summary>Writes the fixed part of a header whose fields are already in <paramref name="header"/>, after the
    /// fixed part.</summary>
    /// <param name="header">The whole header, at most <see cref="HeaderBytesMax"/> long.</param>
    public void WriteAround(Span<byte> header) => Write(header, header.Length);

    /// <param name="source">Begins with a header. Any bytes after the header are ignored.</param>
    /// <param name="fault">The reason for a failure, or <see cref="FragmentFault.None"/> on success.</param>
    /// <returns>False, with an empty header, when there is a fault.</returns>
    public static bool TryRead(ReadOnlySpan<byte> source, out FragmentHeader header, out FragmentFault fault)
    {
        header = default;
        fault = Check(source, out var length);
        if (fault != FragmentFault.None) return false;

        header = new FragmentHeader
        {
            Kind = (FragmentKind)source[5],
            PayloadLength = BinaryPrimitives.ReadInt32LittleEndian(source[8..]),
            UncompressedLength = BinaryPrimitives.ReadInt32LittleEndian(source[12..]),
            EntryCount = BinaryPrimitives.ReadInt32LittleEndian(source[16..]),
            LineBytes = BinaryPrimitives.ReadInt32LittleEndian(source[20..]),
            TimestampMin = BinaryPrimitives.ReadInt64LittleEndian(source[24..]),
            TimestampMax = BinaryPrimitives.ReadInt64LittleEndian(source[32..]),
            PayloadChecksum = BinaryPrimitives.ReadUInt32LittleEndian(source[40..]),
            HeaderLength = length,
        };
        if (header.PayloadLength is >= 0 and <= BytesMax && header.UncompressedLength is >= 0 and <= BytesMax
            && header.EntryCount >= 0 && header.LineBytes >= 0) return true;

        header = default;
        fault = FragmentFault.TooLarge;
        return false;
    }

    private void Write(Span<byte> destination, int length)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(destination, Magic);
        destination[4] = Version;
        destination[5] = (byte)Kind;
        BinaryPrimitives.WriteUInt16LittleEndian(destination[6..], checked((ushort)length));
        BinaryPrimitives.WriteInt32LittleEndian(destination[8..], PayloadLength);
        BinaryPrimitives.WriteInt32LittleEndian(destination[12..], UncompressedLength);
        BinaryPrimitives.WriteInt32LittleEndian(destination[16..], EntryCount);
        BinaryPrimitives.WriteInt32LittleEndian(destination[20..], LineBytes);
        BinaryPrimitives.WriteInt64LittleEndian(destination[24..], TimestampMin);
        BinaryPrimitives.WriteInt64LittleEndian(destination[32..], TimestampMax);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[40..], PayloadChecksum);
        BinaryPrimitives.WriteUInt32LittleEndian(destination[HeaderChecksumAt..], Checksum(destination));
    }

    private static FragmentFault Check(ReadOnlySpan<byte> source, out int length)
    {
        length = 0;
        if (source.Length < Bytes) return FragmentFault.Incomplete;
        if (BinaryPrimitives.ReadUInt32LittleEndian(source) != Magic) return FragmentFault.NotAFragment;
        if (source[4] != Version) return FragmentFault.UnknownVersion;

        length = BinaryPrimitives.ReadUInt16LittleEndian(source[6..]);
        if (length is < Bytes or > HeaderBytesMax) return FragmentFault.Corrupt;
        if (source.Length < length) return FragmentFault.Incomplete;
        if (Checksum(source[..length]) != BinaryPrimitives.ReadUInt32LittleEndian(source[HeaderChecksumAt..]))
            return FragmentFault.Corrupt;

        return source[5] is >= (byte)FragmentKind.LokiPush and <= (byte)FragmentKind.OtlpTraces
            ? FragmentFault.None
            : FragmentFault.UnknownVersion;
    }

    /// <summary>Computes the checksum of the header, without the four bytes of the checksum itself.</summary>
    private static uint Checksum(ReadOnlySpan<byte> header) =>
        Crc32C.Append(Crc32C.Of(header[..HeaderChecksumAt]), header[(HeaderChecksumAt + sizeof(uint))..]);
}
