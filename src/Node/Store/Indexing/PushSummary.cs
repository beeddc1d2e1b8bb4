using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;

namespace Weir.Node.Store.Indexing;

/// <summary>The lines of one stream and level in a push.</summary>
/// <param name="Stream">Its id in the store.</param>
/// <param name="TraceLines">See <see cref="LineCounts.TraceLines"/>.</param>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct LineGroup(long Stream, LineLevel Level, int Lines, int Bytes, int TraceLines);

/// <summary>What is known of a push without decoding it. It can be made again from the push.</summary>
/// <param name="Groups">Empty when they would take too much room.</param>
/// <param name="HasMetadata">Lines of one group may differ in it.</param>
/// <param name="HasEscapes">The <see cref="PlainText"/> of a line differs from its stored bytes.</param>
/// <seealso href="docs/formats/store-index.md"/>
internal sealed record PushSummary(WordFilter Words, LineGroup[] Groups, bool HasMetadata, bool HasEscapes)
{
    /// <summary>Another layout, hash or rule for levels gets another one, and summaries are made again.</summary>
    private const byte Version = 9;

    private const int MetadataFlag = 1;
    private const int EscapesFlag = 2;

    // Of the stored push. With the rows around them they stay below 15 %.
    private const double WordsShareMax = 0.11;
    private const double GroupsShareMax = 0.02;

    private const int HeadBytes = 10;

    private static readonly int GroupBytes = System.Runtime.CompilerServices.Unsafe.SizeOf<LineGroup>();

    /// <param name="storedBytes">Of the request, compressed.</param>
    /// <param name="find">Gives a stream by its text; null when the store has none.</param>
    public static PushSummary Of(
        ReadOnlySpan<byte> request, int storedBytes, LabelSets labelSets,
        Func<ReadOnlySpan<byte>, (long Id, LabelSet Labels)?> find)
    {
        var words = WordFilter.Create((int)(storedBytes * WordsShareMax));
        var counts = new Dictionary<(long Stream, LineLevel Level), LineGroup>();
        var (stream, streamLevel, hasMetadata, isKnown) = (0L, (LineLevel?)null, false, true);
        var hasEscapes = false;
        var reader = new PushRequestReader(request);
        var entries = new PushEntries(labelSets);
        for (var index = 0; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            if (token == PushToken.Stream)
            {
                if (find(reader.Labels) is var (id, labels)) (stream, streamLevel) = (id, LineLevels.OfStream(labels));
                else isKnown = false;
                continue;
            }

            words.Add(reader.Line);
            if (PlainText.MayDiffer(reader.Line)) hasEscapes |= TryAddPlainText(words, reader.Line);
            for (var metadata = reader.Metadata; metadata.Read(); hasMetadata = true) words.Add(metadata.Value);
            var level = entries.GetLevel(request, index, streamLevel, reader);
            ref var count = ref CollectionsMarshal.GetValueRefOrAddDefault(counts, (stream, level), out _);
            var traceLines = count.TraceLines + (entries.CheckTraceLine(request, index, level, reader.Line) ? 1 : 0);
            count = new LineGroup(stream, level, count.Lines + 1, count.Bytes + reader.Line.Length, traceLines);
        }

        LineGroup[] groups = isKnown && counts.Count * GroupBytes <= storedBytes * GroupsShareMax
            ? [.. counts.Values] : [];
        return new PushSummary(words.Shrink(), groups, hasMetadata, hasEscapes);
    }

    private static bool TryAddPlainText(WordFilter words, ReadOnlySpan<byte> line)
    {
        using var uncoloured = PlainText.StripColours(line);
        using var unescaped = PlainText.Unescape(uncoloured.Bytes);
        if (uncoloured.IsChanged) words.Add(uncoloured.Bytes);
        if (unescaped.IsChanged) words.Add(unescaped.Bytes);
        return uncoloured.IsChanged || unescaped.IsChanged;
    }

    /// <param name="seal">As it was written with.</param>
    /// <returns>Null when it is damaged, of another push, or of another version.</returns>
    public static PushSummary? Read(ReadOnlySpan<byte> bytes, uint seal)
    {
        if (bytes.Length <= HeadBytes || bytes[4] != Version
            || BinaryPrimitives.ReadUInt32LittleEndian(bytes) != Crc32C.Append(seal, bytes[4..])) return null;
        var wordsAt = HeadBytes + BinaryPrimitives.ReadInt32LittleEndian(bytes[6..]) * GroupBytes;
        return new PushSummary(
            new WordFilter(MemoryMarshal.Cast<byte, ulong>(bytes[wordsAt..]).ToArray()),
            MemoryMarshal.Cast<byte, LineGroup>(bytes[HeadBytes..wordsAt]).ToArray(),
            (bytes[5] & MetadataFlag) != 0, (bytes[5] & EscapesFlag) != 0);
    }

    /// <param name="seal">Tells its push from another one with the same id.</param>
    public byte[] Write(uint seal)
    {
        byte[] bytes = [.. new byte[HeadBytes], .. MemoryMarshal.AsBytes(Groups.AsSpan()), .. Words.Bytes];
        (bytes[4], bytes[5]) = (Version, (byte)((HasMetadata ? MetadataFlag : 0) | (HasEscapes ? EscapesFlag : 0)));
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(6), Groups.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Append(seal, bytes.AsSpan(4)));
        return bytes;
    }
}
