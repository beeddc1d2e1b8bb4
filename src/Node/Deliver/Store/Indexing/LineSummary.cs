using System.Runtime.InteropServices;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Protocol.Loki;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Indexing;

/// <summary>The lines of one stream, pod, level and minute in a block.</summary>
/// <param name="Stream">The stream's index in the block.</param>
/// <param name="Oldest">No line is older, and none is newer than <paramref name="Newest"/>.</param>
/// <param name="TraceLines">See <see cref="LineCounts.TraceLines"/>.</param>
/// <param name="Pod">The pod from the structured metadata; empty if there is none.</param>
internal readonly record struct LineGroup(
    int Stream, LineLevel Level, long Oldest, long Newest, int Lines, int Bytes, int TraceLines, bool HasMetadata,
    byte[] Pod);

/// <summary>Writes the words and the counts of a block, and reads the counts. Not thread-safe.</summary>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed class LineSummary(LabelSets labelSets)
{
    private const long Minute = 60 * UnixNanoseconds.PerSecond;

    private readonly MultilineEntries _entries = new(labelSets);
    private readonly StreamCache<LabelSet> _streams = new(labelSets, labels => labels);

    /// <param name="oldest">The oldest timestamp in the block. <paramref name="newest"/> is the newest.</param>
    public static void ReadGroups(ReadOnlySpan<byte> counts, long oldest, long newest, List<LineGroup> groups)
    {
        var slot = 0L;
        byte[] pod = [];
        for (var reader = new SectionReader(counts); !reader.IsAtEnd;)
        {
            var stream = (int)reader.ReadNumber();
            var podOfGroup = reader.ReadBytes();
            if (!podOfGroup.SequenceEqual(pod)) pod = podOfGroup.ToArray();
            var level = (LineLevel)reader.ReadIndex(LineLevels.Count);
            slot += reader.ReadSigned();
            var start = (slot >> 1) * Minute;
            var from = slot < 0 ? oldest : Math.Max(oldest, start + (slot & 1));
            var to = start + Math.Min(newest - start, (slot & 1) * (Minute - 1));
            groups.Add(new LineGroup(
                stream, level, from, to, Lines: (int)reader.ReadNumber(), Bytes: (int)reader.ReadNumber(),
                TraceLines: (int)reader.ReadNumber(), HasMetadata: reader.ReadNumber() != 0, pod));
        }
    }

    public void Write(ReadOnlySpan<byte> request, Func<LabelSet, int> getIndex, WordFilter words, PooledBytes counts)
    {
        var groups = new Dictionary<GroupKey, Tally>();
        var stream = 0;
        LineLevel? streamLevel = null;
        var reader = new PushRequestReader(request);
        _entries.Reset();
        for (var index = 0; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            if (token == PushToken.Stream)
            {
                var labels = _streams.Get(reader.Labels);
                stream = getIndex(labels);
                streamLevel = LineLevels.OfStream(labels);
                continue;
            }

            var level = _entries.GetLevel(request, index, streamLevel, reader);
            var pod = PodLabels.GetPod(reader.EntryContent);
            var key = new GroupKey(stream, pod.IsEmpty ? 0 : TableHash.Of(pod, 0), level, GetSlot(reader.Timestamp));
            ref var tally = ref CollectionsMarshal.GetValueRefOrAddDefault(groups, key, out var exists);
            if (!exists) tally.Pod = pod.ToArray();
            tally.Lines++;
            tally.Bytes += reader.Line.Length;
            if (_entries.CheckTraceLine(request, index, level, reader.Line)) tally.TraceLines++;
            AddWords(words, reader.Line);
            for (var metadata = reader.Metadata; metadata.Read();)
            {
                tally.HasMetadata = true;
                words.Add(metadata.Value);
            }
        }

        var slot = 0L;
        foreach (var (key, tally) in groups.OrderBy(group => group.Key.Stream).ThenBy(group => group.Key.Pod))
        {
            counts.WriteNumber(key.Stream);
            counts.WriteBytes(tally.Pod);
            counts.WriteNumber((int)key.Level);
            counts.WriteSigned(key.Slot - slot);
            counts.WriteNumber(tally.Lines);
            counts.WriteNumber(tally.Bytes);
            counts.WriteNumber(tally.TraceLines);
            counts.WriteNumber(tally.HasMetadata ? 1 : 0);
            slot = key.Slot;
        }
    }

    /// <summary>Returns the time slot under which a line is counted. Each minute has two slots: its first nanosecond,
    /// and the rest. A line exactly on the minute needs its own slot, because a histogram counts it in the minute that
    /// begins, and LogQL in the minute that ends.</summary>
    private static long GetSlot(long time) => time < 0 ? -1 : time / Minute * 2 + (time % Minute == 0 ? 0 : 1);

    private static void AddWords(WordFilter words, ReadOnlySpan<byte> line)
    {
        words.Add(line);
        if (!PlainText.MayDiffer(line)) return;
        using var uncoloured = PlainText.StripColours(line);
        using var unescaped = PlainText.Unescape(uncoloured.Bytes);
        if (uncoloured.IsChanged) words.Add(uncoloured.Bytes);
        if (unescaped.IsChanged) words.Add(unescaped.Bytes);
    }

    private readonly record struct GroupKey(int Stream, ulong Pod, LineLevel Level, long Slot);

    private record struct Tally(int Lines, int Bytes, int TraceLines, bool HasMetadata, byte[] Pod);
}
