using System.Buffers.Binary;
using Weir.Protocol.Checksums;

namespace Weir.Node.Collect.Sources.Kafka.Relay;

/// <summary>What librdkafka allocates memory for when it parses a batch.</summary>
/// <param name="DecompressedBytes">0 if the batch is not compressed.</param>
internal readonly record struct BatchContents(long DecompressedBytes, long Messages);

/// <summary>Reads the header of a producer's batch, or of a message in the formats before Kafka 0.11.</summary>
/// <seealso href="https://kafka.apache.org/documentation/#messageformat"/>
internal static class RecordBatch
{
    /// <summary>The offset, and the size of the rest.</summary>
    public const int PrefixBytes = 12;

    public const int HeaderBytes = 61;

    private const int SizeAt = 8;
    private const int FormatAt = 16;
    private const int ChecksumAt = 17;
    private const int AttributesAt = 21;
    private const int LastOffsetDeltaAt = 23;
    private const int CountAt = 57;
    private const int CurrentFormat = 2;
    private const int CodecMask = 7;

    // The formats 0 and 1. The latter has a timestamp before the key.
    private const int OldAttributesAt = 17;
    private const int OldKeyAt = 18;
    private const int OldMessageBytesMin = 26;

    /// <returns>The size with the prefix. More than any response if the prefix is incomplete or corrupt.</returns>
    public static long GetSize(ReadOnlySpan<byte> batch) => batch.Length < PrefixBytes
        ? long.MaxValue : (long)PrefixBytes + BinaryPrimitives.ReadUInt32BigEndian(batch[SizeAt..]);

    /// <summary>Returns the offset after the batch's last message.</summary>
    public static long GetNextOffset(ReadOnlySpan<byte> header)
    {
        // In the old formats, a compressed message has the offset of the last message inside it.
        var delta = header[FormatAt] == CurrentFormat
            ? BinaryPrimitives.ReadInt32BigEndian(header[LastOffsetDeltaAt..]) : 0;
        return BinaryPrimitives.ReadInt64BigEndian(header) + delta + 1;
    }

    /// <param name="bytesMax">A result above this may be less than the real size.</param>
    /// <returns>Nothing for a batch that librdkafka does not parse, because it is incomplete or corrupt.</returns>
    public static BatchContents Measure(ReadOnlySpan<byte> batch, long bytesMax)
    {
        if (batch.Length < OldMessageBytesMin || GetSize(batch) != batch.Length) return default;
        if (batch[FormatAt] < CurrentFormat) return MeasureOld(batch, bytesMax);
        if (batch.Length < HeaderBytes) return default;
        if (Crc32C.Of(batch[AttributesAt..]) != BinaryPrimitives.ReadUInt32BigEndian(batch[ChecksumAt..]))
            return default;

        // Brokers verify the count when they accept a batch.
        var codec = (Codec)(batch[AttributesAt + 1] & CodecMask);
        return new BatchContents(
            DecompressedSize.Of(codec, batch[HeaderBytes..], bytesMax),
            BinaryPrimitives.ReadUInt32BigEndian(batch[CountAt..]));
    }

    private static BatchContents MeasureOld(ReadOnlySpan<byte> message, long bytesMax)
    {
        var keyAt = message[FormatAt] == 0 ? OldKeyAt : OldKeyAt + sizeof(long);
        if (!BinaryPrimitives.TryReadInt32BigEndian(message[keyAt..], out var keyLength)) return default;
        var valueAt = keyAt + sizeof(int) + Math.Max(keyLength, 0L) + sizeof(int);
        if (valueAt > message.Length) return default;
        var codec = (Codec)(message[OldAttributesAt] & CodecMask);
        var size = DecompressedSize.Of(codec, message[(int)valueAt..], bytesMax);
        return new BatchContents(size, Math.Max(size / OldMessageBytesMin, 1));
    }
}
