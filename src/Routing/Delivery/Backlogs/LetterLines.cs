using System.Buffers;
using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Fragments;
using Weir.Protocol.Loki;
using Weir.Protocol.Snappy;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <param name="Metadata">Structured metadata in its wire form.</param>
internal sealed record LetterLine(LabelSet Labels, long Timestamp, byte[] Text, byte[] Metadata);

/// <summary>Decodes the lines of a dead letter, and encodes them again.</summary>
internal static class LetterLines
{
    /// <returns>The lines; empty if the letter is malformed.</returns>
    public static List<LetterLine> Read(DeadLetter letter, LabelSets sets)
    {
        var request = new byte[letter.Facts.UncompressedLength];
        if (!SnappyDecoder.TryDecompress(letter.Body.Span, request, out _)) return [];
        var lines = new List<LetterLine>();
        var labels = new List<Label>();
        var stream = sets.Empty;
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token is PushToken.Stream or PushToken.Entry; token = reader.Read())
        {
            if (token == PushToken.Entry)
            {
                var metadata = SplitLines.CopyMetadata(reader.Metadata);
                lines.Add(new LetterLine(stream, reader.Timestamp, reader.Line.ToArray(), metadata));
                continue;
            }

            if (!LabelText.TryParse(reader.Labels, labels, out _)) return [];
            stream = sets.Of(CollectionsMarshal.AsSpan(labels));
        }

        return lines.Count == letter.Facts.Entries ? lines : [];
    }

    /// <returns>Null if the letter is malformed or has no body.</returns>
    public static PushEntries? Decode(DeadLetter letter, SnappyEncoders encoders)
    {
        if (letter.Body.IsEmpty) return null;
        var whole = new Fragment(default, [], letter.Facts, letter.Body);
        var entries = PushEntries.Read(FragmentKinds.Of(letter.Lane.Destination), [whole], encoders);
        return entries?.Count > 0 ? entries : null;
    }

    /// <returns>One letter with these entries of a letter, or none if there are no entries.</returns>
    public static DeadLetter[] Cut(DeadLetter letter, PushEntries entries, int[] places)
    {
        if (places.Length == 0) return [];
        if (places.Length == entries.Count) return [letter];
        var part = entries.Slice(places);
        return [letter with { Facts = part.Facts, Body = part.Pieces[0] }];
    }

    /// <returns>A push request with one element for each stream, oldest line first.</returns>
    public static ReadOnlyMemory<byte> Write(List<LetterLine> lines)
    {
        var request = new ArrayBufferWriter<byte>();
        foreach (var stream in lines.OrderBy(line => line.Timestamp).GroupBy(line => line.Labels))
        {
            var labels = stream.Key.Stream;
            var bytes = stream.Sum(
                line => PushRequestWriter.EntryBytes(line.Timestamp, line.Text.Length, line.Metadata.Length));
            var element = request.GetSpan(PushRequestWriter.StreamBytes(labels.Length, bytes));
            var written = PushRequestWriter.WriteStreamHeader(element, labels, bytes);
            foreach (var line in stream)
                written += PushRequestWriter.WriteEntry(element[written..], line.Timestamp, line.Text, line.Metadata);
            request.Advance(written);
        }

        return request.WrittenMemory;
    }

    /// <returns>The lines' counts by stream and hour, for audits.</returns>
    public static StreamCount[] Count(List<LetterLine> lines)
    {
        var tally = new StreamTally();
        foreach (var line in lines)
        {
            tally.Begin(line.Labels);
            tally.Add(line.Timestamp, line.Text.Length);
        }

        return tally.Take();
    }
}
