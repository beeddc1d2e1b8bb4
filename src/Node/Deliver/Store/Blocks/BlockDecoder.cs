using Weir.Protocol.Protobuf;
using Weir.Protocol.Time;

namespace Weir.Node.Deliver.Store.Blocks;

/// <summary>Turns a block into one <c>PushRequest</c>, so that the same code searches blocks, pushes and the spool.
/// </summary>
internal static class BlockDecoder
{
    /// <summary>The size of a stream's length field. The length is known only after its entries are written, so it is a
    /// varint padded to this size.</summary>
    private const int LengthBytes = 5;

    /// <summary>The maximum size of an entry's tags, lengths and timestamp.</summary>
    private const int EntryOverheadMax = 40;

    /// <param name="isWanted">Selects streams by their index. Null decodes all streams.</param>
    /// <exception cref="InvalidDataException">A section is malformed.</exception>
    public static void Decode(
        ReadOnlySpan<byte> labels, ReadOnlySpan<byte> lines, Func<int, bool>? isWanted, PooledBytes request)
    {
        var streams = new List<Cursor>();
        for (var names = new SectionReader(labels); !names.IsAtEnd;)
        {
            var start = Skip(ref names);
            streams.Add(new Cursor(start..names.Offset, isWanted?.Invoke(streams.Count) ?? true));
            names.ReadNumber(); // skip the stream's size
            names.ReadNumber(); // skip the time of the stream's oldest line
        }

        var reader = new SectionReader(lines);
        foreach (var stream in streams) stream.Times = Skip(ref reader);
        foreach (var stream in streams) stream.Lengths = Skip(ref reader);
        foreach (var stream in streams) stream.Metadata = Skip(ref reader);
        foreach (var stream in streams) stream.Texts = Skip(ref reader);
        while (!reader.IsAtEnd)
        {
            var stream = streams[reader.ReadIndex(streams.Count)];
            var count = reader.ReadNumber();
            if (!stream.IsWanted) continue;
            var name = labels[stream.Labels];
            var room = request.Reserve(FieldWriter.TagBytes + LengthBytes + FieldWriter.Bytes(name.Length));
            FieldWriter.WriteTag(room, PushFields.Stream, 0);
            request.Advance(FieldWriter.TagBytes + LengthBytes);
            var start = request.Length;
            request.Advance(FieldWriter.Write(room[(FieldWriter.TagBytes + LengthBytes)..], PushFields.Labels, name));
            WriteEntries(lines, stream, count, request);
            WritePadded(request.Span[(start - LengthBytes)..start], request.Length - start);
        }
    }

    /// <returns>Where the skipped bytes begin.</returns>
    private static int Skip(ref SectionReader reader)
    {
        var length = reader.ReadBytes().Length;
        return reader.Offset - length;
    }

    private static void WritePadded(Span<byte> room, int number)
    {
        for (var i = 0; i < room.Length; i++) room[i] = (byte)(number >> (7 * i) | 0x80);
        room[^1] &= 0x7f;
    }

    private static void WriteEntries(ReadOnlySpan<byte> lines, Cursor stream, long count, PooledBytes request)
    {
        var times = new SectionReader(lines, stream.Times);
        var lengths = new SectionReader(lines, stream.Lengths);
        var metadata = new SectionReader(lines, stream.Metadata);
        var texts = new SectionReader(lines, stream.Texts);
        for (; count > 0; count--)
        {
            stream.Time = unchecked(stream.Time + times.ReadSigned());
            var text = texts.Take(lengths.ReadNumber());
            WriteEntry(stream.Time, text, metadata.Take(lengths.ReadNumber()), request);
        }

        stream.Times = times.Offset;
        stream.Lengths = lengths.Offset;
        stream.Metadata = metadata.Offset;
        stream.Texts = texts.Offset;
    }

    private static void WriteEntry(long time, ReadOnlySpan<byte> text, ReadOnlySpan<byte> metadata, PooledBytes request)
    {
        var (seconds, nanoseconds) = Math.DivRem(time, UnixNanoseconds.PerSecond);
        if (nanoseconds < 0)
        {
            seconds--;
            nanoseconds += UnixNanoseconds.PerSecond;
        }

        var timeBytes = 2 * FieldWriter.TagBytes + Varint.Bytes((ulong)seconds) + Varint.Bytes((ulong)nanoseconds);
        var entryBytes = FieldWriter.Bytes(timeBytes) + FieldWriter.Bytes(text.Length) + metadata.Length;
        var room = request.Reserve(EntryOverheadMax + text.Length + metadata.Length);
        var at = FieldWriter.WriteTag(room, PushFields.Entry, entryBytes);
        at += FieldWriter.WriteTag(room[at..], PushFields.Timestamp, timeBytes);
        room[at++] = PushFields.Seconds << 3;
        at += Varint.Write(room[at..], (ulong)seconds);
        room[at++] = PushFields.Nanoseconds << 3;
        at += Varint.Write(room[at..], (ulong)nanoseconds);
        at += FieldWriter.Write(room[at..], PushFields.Line, text);
        metadata.CopyTo(room[at..]);
        request.Advance(at + metadata.Length);
    }

    /// <summary>The offsets of a stream's next line in the block's four columns: timestamps, lengths, metadata and
    /// texts.</summary>
    private sealed record Cursor(Range Labels, bool IsWanted)
    {
        public int Times { get; set; }

        public int Lengths { get; set; }

        public int Metadata { get; set; }

        public int Texts { get; set; }

        /// <summary>The timestamp of the previous line.</summary>
        public long Time { get; set; }
    }
}
