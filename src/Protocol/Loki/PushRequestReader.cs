using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;

namespace Weir.Protocol.Loki;

/// <summary>The result of <see cref="PushRequestReader.Read"/>.</summary>
public enum PushToken
{
    /// <summary>A stream begins: <see cref="PushRequestReader.Labels"/> is its name.</summary>
    Stream,

    /// <summary>An entry of the current stream.</summary>
    Entry,

    /// <summary>The whole request was read.</summary>
    End,

    /// <summary>The request is malformed. <see cref="PushRequestReader.Fault"/> has the error, and
    /// <see cref="PushRequestReader.Offset"/> its position.</summary>
    Fault,
}

/// <summary>Walks streams and entries of a Loki <c>PushRequest</c> in wire order, allocating nothing.</summary>
/// <remarks>The input is untrusted, so every length is checked. Unknown fields are skipped, as protobuf requires. All
/// spans point into the request. Concatenated requests are read as one.</remarks>
public ref struct PushRequestReader
{
    private const string LabelsFault = "labels that are not a string";

    private readonly ReadOnlySpan<byte> _request;
    private FieldReader _streams;
    private FieldReader _entries;
    private int _entriesStart;
    private bool _inStream;

    public PushRequestReader(ReadOnlySpan<byte> request)
    {
        _request = request;
        _streams = new FieldReader(request);
        Fault = "";
    }

    /// <summary>If set, the reader leaves <see cref="Labels"/> empty, and so scans each stream once instead of
    /// twice.</summary>
    internal bool SkipsLabels { get; init; }

    /// <summary>Name of the current stream, <c>{a="b"}</c> in UTF-8; empty when the stream has none.</summary>
    public ReadOnlySpan<byte> Labels { get; private set; }

    /// <summary>Nanoseconds since the Unix epoch of the current entry.</summary>
    public long Timestamp { get; private set; }

    /// <summary>Line of the current entry.</summary>
    public ReadOnlySpan<byte> Line { get; private set; }

    /// <summary>The current entry in protobuf encoding, without its tag and length.</summary>
    public ReadOnlySpan<byte> EntryContent { get; private set; }

    /// <summary>Walks the current entry's structured metadata.</summary>
    public readonly MetadataReader Metadata => new(EntryContent);

    /// <summary>The error message. Empty unless <see cref="PushToken.Fault"/> was returned.</summary>
    public string Fault { get; private set; }

    /// <summary>The offset in the request of the error, or of the next field to read.</summary>
    public int Offset { get; private set; }

    /// <summary>Goes to the next stream or entry.</summary>
    public PushToken Read()
    {
        if (Fault.Length > 0) return PushToken.Fault;

        while (true)
        {
            if (_inStream)
            {
                while (_entries.TryRead())
                {
                    Offset = _entriesStart + _entries.Offset;
                    if (_entries.Field == PushRequestWriter.EntriesField)
                        return _entries.Type == WireType.Bytes ? ReadEntry() : Fail("an entry that is not a message");
                    if (_entries is { Field: PushRequestWriter.LabelsField, Type: not WireType.Bytes })
                        return Fail(LabelsFault);
                }

                if (!_entries.AtEnd) return Fail("a malformed stream");
                _inStream = false;
            }

            if (!_streams.TryRead()) return _streams.AtEnd ? PushToken.End : Fail("a malformed request");

            Offset = _streams.BytesOffset;
            if (_streams.Field != PushRequestWriter.StreamsField) continue;

            return _streams.Type == WireType.Bytes ? ReadStream() : Fail("a stream that is not a message");
        }
    }

    /// <summary>Begins a stream by finding its labels. They may come after the entries, and if the field is repeated,
    /// the last one wins.</summary>
    private PushToken ReadStream()
    {
        _entriesStart = _streams.BytesOffset;
        _entries = new FieldReader(_streams.Bytes);
        _inStream = true;
        Labels = default;
        if (SkipsLabels) return PushToken.Stream;

        var fields = new FieldReader(_streams.Bytes);
        while (fields.TryRead())
        {
            if (fields.Field != PushRequestWriter.LabelsField) continue;
            if (fields.Type != WireType.Bytes) return Fail(LabelsFault);
            Labels = fields.Bytes;
        }

        if (fields.AtEnd) return PushToken.Stream;

        Offset = _entriesStart + fields.Offset;
        return Fail("a malformed stream");
    }

    private PushToken ReadEntry()
    {
        EntryContent = _entries.Bytes;
        if (TryReadUsualEntry(EntryContent)) return PushToken.Entry;

        Line = default;
        Timestamp = 0;
        var start = _entriesStart + _entries.BytesOffset;
        var fields = new FieldReader(EntryContent);
        while (fields.TryRead())
        {
            Offset = start + fields.Offset;
            switch (fields.Field)
            {
                case PushRequestWriter.LineField:
                    if (fields.Type != WireType.Bytes) return Fail("a line that is not a string");
                    Line = fields.Bytes;
                    break;
                case PushRequestWriter.TimestampField:
                    if (fields.Type != WireType.Bytes || !TryReadTimestamp(fields.Bytes, out var timestamp))
                        return Fail("a malformed timestamp");
                    Timestamp = timestamp;
                    break;
                case PushRequestWriter.MetadataField:
                    if (fields.Type != WireType.Bytes || !MetadataReader.IsPair(fields.Bytes))
                        return Fail("malformed structured metadata");
                    break;
            }
        }

        if (fields.AtEnd) return PushToken.Entry;

        Offset = start + fields.Offset;
        return Fail("a malformed entry");
    }

    /// <summary>The fast path for nearly all entries: a time between 1978 and 2106, then a line of less than 16 KiB,
    /// and nothing else. It matters because a fleet's writer reads every entry to validate it.</summary>
    private bool TryReadUsualEntry(ReadOnlySpan<byte> entry)
    {
        const int TimeTag = 0x0a, SecondsTag = 0x08, NanosTag = 0x10, LineTag = 0x12, NanosAt = 9;
        if (entry.Length < NanosAt + sizeof(ulong) || entry[0] != TimeTag || entry[2] != SecondsTag
            || entry[NanosAt - 1] != NanosTag) return false;
        var timeEnd = 2 + entry[1];
        if (!TryReadShortVarint(entry[3..], 5, out var seconds) || seconds > uint.MaxValue
            || !TryReadShortVarint(entry[NanosAt..], timeEnd - NanosAt, out var nanos)
            || nanos >= UnixNanoseconds.PerSecond || entry[timeEnd] != LineTag
            || !FieldReader.TryReadNearLength(entry, timeEnd + 1, out var start, out var length)
            || start + length != entry.Length) return false;
        Timestamp = seconds * UnixNanoseconds.PerSecond + nanos;
        Line = entry[start..];
        return true;
    }

    /// <param name="source">At least 8 bytes.</param>
    /// <returns>False unless the varint is exactly <paramref name="bytes"/> long, which must be 1 to 5.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool TryReadShortVarint(ReadOnlySpan<byte> source, int bytes, out long value)
    {
        var word = BinaryPrimitives.ReadInt64LittleEndian(source);
        var isSo = bytes is >= 1 and <= 5
            && BitOperations.TrailingZeroCount(~word & 0x8080808080) == 8 * bytes - 1;
        word &= (1L << (8 * bytes)) - 1;
        value = word & 0x7f | (word >> 1) & (0x7fL << 7) | (word >> 2) & (0x7fL << 14) | (word >> 3) & (0x7fL << 21)
            | (word >> 4) & (0x7fL << 28);
        return isSo;
    }

    /// <returns>False when malformed, or outside what nanoseconds in 64 bits can hold (1677 to 2262).</returns>
    private static bool TryReadTimestamp(ReadOnlySpan<byte> content, out long timestamp)
    {
        timestamp = 0;
        long seconds = 0, nanos = 0;
        var fields = new FieldReader(content);
        while (fields.TryRead())
        {
            if (fields.Field > PushRequestWriter.NanosField) continue;
            if (fields.Type != WireType.Varint) return false;
            if (fields.Field == PushRequestWriter.SecondsField) seconds = (long)fields.Number;
            else nanos = (long)fields.Number;
        }

        const long SecondsMax = long.MaxValue / UnixNanoseconds.PerSecond - 1;
        if (!fields.AtEnd || seconds is < -SecondsMax or > SecondsMax) return false;
        if (nanos is < 0 or >= UnixNanoseconds.PerSecond) return false;

        timestamp = seconds * UnixNanoseconds.PerSecond + nanos;
        return true;
    }

    private PushToken Fail(string fault)
    {
        Fault = fault;
        Offset = Math.Min(Offset, _request.Length);
        return PushToken.Fault;
    }
}
