using System.Buffers;
using System.Globalization;
using Weir.Protocol.Loki;

namespace Weir.Routing.Delivery.Pushing.Bodies;

/// <summary>A push request with the pieces of lines that were too long.</summary>
/// <param name="Lines">For each piece, the index of its line in the request that was split.</param>
internal sealed record SplitLines(ReadOnlyMemory<byte> Request, List<int> Lines)
{
    /// <summary>The structured metadata that numbers the pieces after the first, from 2. Audits leave these pieces out,
    /// so that a split line counts once.</summary>
    public const string PartName = "split_part";

    /// <summary>The longest UTF-8 character, and so the smallest size at which a line can be split.</summary>
    public const int PieceBytesMin = 4;

    /// <summary>Splits lines between characters. A line's first piece has its timestamp, and each further one the next
    /// nanosecond that is not taken. Loki's queries show only one of two equal entries with the same timestamp, and
    /// neighbouring lines can have equal pieces.</summary>
    /// <param name="request">A valid push request.</param>
    /// <param name="lines">The indexes of the lines to split, which all belong to one stream.</param>
    /// <param name="isMarked">Whether the pieces get <see cref="PartName"/>.</param>
    /// <param name="taken">The timestamps of the stream's long lines and of their pieces. It gets the new ones.</param>
    public static SplitLines Create(
        ReadOnlySpan<byte> request, int[] lines, int pieceBytesMax, bool isMarked, HashSet<long> taken)
    {
        var wanted = lines.ToHashSet();
        var pieces = new ArrayBufferWriter<byte>();
        var origins = new List<int>();
        var labels = ReadOnlySpan<byte>.Empty;
        var ownLabels = ReadOnlySpan<byte>.Empty;
        var line = -1;
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Stream) labels = reader.Labels;
            if (token == PushToken.Stream || !wanted.Contains(++line)) continue;

            ownLabels = labels;
            var metadata = CopyMetadata(reader.Metadata);
            var rest = reader.Line;
            var timestamp = reader.Timestamp;
            for (var part = 1; !rest.IsEmpty; part++)
            {
                var piece = rest[..FindEnd(rest, pieceBytesMax)];
                var mark = isMarked && part > 1
                    ? PushRequestWriter.MetadataOf(PartName, part.ToString(CultureInfo.InvariantCulture)) : [];
                while (part > 1 && !taken.Add(timestamp)) timestamp++;
                Write(pieces, timestamp, piece, [.. metadata, .. mark]);
                origins.Add(line);
                rest = rest[piece.Length..];
            }
        }

        var split = new byte[PushRequestWriter.StreamBytes(ownLabels.Length, pieces.WrittenCount)];
        var header = PushRequestWriter.WriteStreamHeader(split, ownLabels, pieces.WrittenCount);
        pieces.WrittenSpan.CopyTo(split.AsSpan(header));
        return new SplitLines(split, origins);
    }

    /// <returns>An entry's structured metadata in its wire form.</returns>
    public static byte[] CopyMetadata(MetadataReader metadata)
    {
        var copy = new ArrayBufferWriter<byte>();
        while (metadata.Read())
        {
            var pair = copy.GetSpan(PushRequestWriter.MetadataBytes(metadata.Name.Length, metadata.Value.Length));
            copy.Advance(PushRequestWriter.WriteMetadata(pair, metadata.Name, metadata.Value));
        }

        return copy.WrittenSpan.ToArray();
    }

    private static void Write(ArrayBufferWriter<byte> pieces, long timestamp, ReadOnlySpan<byte> text, byte[] metadata)
    {
        var entry = pieces.GetSpan(PushRequestWriter.EntryBytes(timestamp, text.Length, metadata.Length));
        pieces.Advance(PushRequestWriter.WriteEntry(entry, timestamp, text, metadata));
    }

    private static int FindEnd(ReadOnlySpan<byte> text, int bytesMax)
    {
        if (text.Length <= bytesMax) return text.Length;
        var end = bytesMax;
        // UTF-8 continuation bytes are 10xxxxxx.
        while (end > bytesMax - PieceBytesMin + 1 && (text[end] & 0xc0) == 0x80) end--;
        return end;
    }
}
