using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;

namespace Weir.Protocol.Loki;

/// <summary>Writes Loki's <c>PushRequest</c> field by field into the caller's memory. Only <see cref="MetadataOf"/>
/// allocates.</summary>
/// <remarks>A stream's length precedes its entries. So the caller first adds up <see cref="EntryBytes"/>, then calls
/// <see cref="WriteStreamHeader"/>, and then writes each entry directly after it. Concatenated requests form one valid
/// request, in which the same stream may occur several times.</remarks>
/// <seealso href="docs/formats/fragment.md"/>
public static class PushRequestWriter
{
    internal const int StreamsField = 1;
    internal const int LabelsField = 1;
    internal const int EntriesField = 2;
    internal const int TimestampField = 1;
    internal const int LineField = 2;
    internal const int MetadataField = 3;
    internal const int SecondsField = 1;
    internal const int NanosField = 2;
    internal const int NameField = 1;
    internal const int ValueField = 2;

    /// <summary>Bytes of one entry as a field of its stream, tag and length included.</summary>
    /// <param name="timestamp">Nanoseconds since the Unix epoch.</param>
    /// <param name="metadataLength">Bytes of metadata already in the form of <see cref="WriteMetadata"/>.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static int EntryBytes(long timestamp, int lineLength, int metadataLength)
    {
        var (seconds, nanos) = Split(timestamp);
        return FieldWriter.Bytes(EntryContentBytes(TimestampBytes(seconds, nanos), lineLength, metadataLength));
    }

    /// <summary>Bytes of a stream as a field of the request: header plus entries.</summary>
    /// <param name="entriesBytes">The sum of <see cref="EntryBytes"/>.</param>
    public static int StreamBytes(int labelsLength, int entriesBytes) =>
        FieldWriter.Bytes(LabelsBytes(labelsLength) + entriesBytes);

    /// <summary>Bytes of the stream's header alone: its tag, its length and its labels.</summary>
    public static int StreamHeaderBytes(int labelsLength, int entriesBytes) =>
        StreamBytes(labelsLength, entriesBytes) - entriesBytes;

    /// <summary>Writes the header that precedes a stream's entries.</summary>
    /// <param name="destination">At least <see cref="StreamHeaderBytes"/>.</param>
    /// <param name="labels">The stream's name, <c>{a="b", c="d"}</c> in UTF-8.</param>
    /// <returns>Bytes written.</returns>
    public static int WriteStreamHeader(Span<byte> destination, ReadOnlySpan<byte> labels, int entriesBytes)
    {
        var written = FieldWriter.WriteTag(destination, StreamsField, LabelsBytes(labels.Length) + entriesBytes);
        return labels.IsEmpty ? written : written + FieldWriter.Write(destination[written..], LabelsField, labels);
    }

    /// <summary>Writes one entry as a field of its stream.</summary>
    /// <param name="destination">At least <see cref="EntryBytes"/>.</param>
    /// <param name="timestamp">Nanoseconds since the Unix epoch.</param>
    /// <param name="metadata">Structured metadata in the form of <see cref="WriteMetadata"/>; may be empty.</param>
    /// <returns>Bytes written.</returns>
    public static int WriteEntry(
        Span<byte> destination, long timestamp, ReadOnlySpan<byte> line, ReadOnlySpan<byte> metadata)
    {
        var (seconds, nanos) = Split(timestamp);
        var timeBytes = TimestampBytes(seconds, nanos);
        var written = FieldWriter.WriteTag(
            destination, EntriesField, EntryContentBytes(timeBytes, line.Length, metadata.Length));
        written += FieldWriter.WriteTag(destination[written..], TimestampField, timeBytes);
        written += WriteNumber(destination[written..], SecondsField, seconds, line.Length);
        written += WriteNumber(destination[written..], NanosField, nanos, line.Length);
        if (!line.IsEmpty) written += FieldWriter.Write(destination[written..], LineField, line);
        if (!metadata.IsEmpty) metadata.CopyTo(destination[written..]);
        return written + metadata.Length;
    }

    /// <summary>Bytes of one pair of structured metadata as a field of its entry.</summary>
    public static int MetadataBytes(int nameLength, int valueLength) =>
        FieldWriter.Bytes(FieldWriter.Bytes(nameLength) + FieldWriter.Bytes(valueLength));

    /// <summary>Writes one pair of structured metadata as a field of its entry. Several pairs can be
    /// concatenated.</summary>
    /// <param name="destination">At least <see cref="MetadataBytes"/>.</param>
    /// <returns>Bytes written.</returns>
    public static int WriteMetadata(Span<byte> destination, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        var written = FieldWriter.WriteTag(
            destination, MetadataField, FieldWriter.Bytes(name.Length) + FieldWriter.Bytes(value.Length));
        written += FieldWriter.Write(destination[written..], NameField, name);
        return written + FieldWriter.Write(destination[written..], ValueField, value);
    }

    /// <summary>Encodes a pair of structured metadata as <see cref="WriteMetadata"/> does, into an array that many
    /// entries can share.</summary>
    public static byte[] MetadataOf(string name, string value)
    {
        var (nameBytes, valueBytes) = (Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value));
        var pair = new byte[MetadataBytes(nameBytes.Length, valueBytes.Length)];
        WriteMetadata(pair, nameBytes, valueBytes);
        return pair;
    }

    private static int LabelsBytes(int labelsLength) => labelsLength == 0 ? 0 : FieldWriter.Bytes(labelsLength);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int EntryContentBytes(int timeBytes, int lineLength, int metadataLength) =>
        FieldWriter.TagBytes + 1 + timeBytes + (lineLength == 0 ? 0 : FieldWriter.Bytes(lineLength)) + metadataLength;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int TimestampBytes(long seconds, long nanos) =>
        (seconds == 0 ? 0 : FieldWriter.TagBytes + Varint.Bytes((ulong)seconds))
        + (nanos == 0 ? 0 : FieldWriter.TagBytes + Varint.Bytes((ulong)nanos));

    /// <param name="following">The minimum number of bytes that the caller writes after this field. With 8 or more,
    /// this method may write past the field's end, using one 64-bit store.</param>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int WriteNumber(Span<byte> destination, int field, long number, int following)
    {
        if (number == 0) return 0;
        if (following >= sizeof(long) && number >> 35 == 0)
        {
            // Writes the tag and up to five 7-bit groups with one store. All groups but the last have the continuation
            // bit.
            var bytes = Varint.Bytes((ulong)number);
            var groups = number & 0x7f | (number & 0x7fL << 7) << 1 | (number & 0x7fL << 14) << 2
                | (number & 0x7fL << 21) << 3 | (number & 0x7fL << 28) << 4;
            var more = 0x80808080L >> (8 * (5 - bytes));
            BinaryPrimitives.WriteInt64LittleEndian(destination, (groups | more) << 8 | (uint)field << 3);
            return FieldWriter.TagBytes + bytes;
        }

        destination[0] = (byte)(field << 3);
        return FieldWriter.TagBytes + Varint.Write(destination[FieldWriter.TagBytes..], (ulong)number);
    }

    /// <summary>Splits a timestamp into seconds and nanoseconds. The nanoseconds are never negative, even before
    /// 1970.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static (long Seconds, long Nanos) Split(long timestamp)
    {
        var seconds = timestamp / UnixNanoseconds.PerSecond;
        var nanos = timestamp - seconds * UnixNanoseconds.PerSecond;
        return nanos < 0 ? (seconds - 1, nanos + UnixNanoseconds.PerSecond) : (seconds, nanos);
    }
}
