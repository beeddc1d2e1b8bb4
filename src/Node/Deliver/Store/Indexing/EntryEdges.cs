using System.Runtime.InteropServices;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Indexing;

/// <summary>Whether a line's multi-line entry lies within its block, or may cross the block's edge.</summary>
internal enum LinePlace : byte
{
    /// <summary>The line's entry lies entirely in the block.</summary>
    Inner,

    /// <summary>The line may continue an entry from an earlier block.</summary>
    Leading,

    /// <summary>The line's entry may continue in a later block.</summary>
    Trailing,
}

/// <summary>Finds the lines of a block whose entries depend on other blocks. Not thread-safe.</summary>
internal sealed class EntryEdges(LabelSets labelSets)
{
    /// <summary>Once this many multi-line entries of a source have been seen in a block, the boundaries of the
    /// following entries are assumed not to depend on an earlier block. That is needed for logs without headers, where
    /// no line is certain to begin an entry.</summary>
    private const int EntriesMin = 8;

    private readonly StreamCache<KnownStream> _streams =
        new(labelSets, labels => new KnownStream(labels, EntrySource.GetKey(labels)));

    /// <returns>For each line in wire order, whether its entry may cross the block's edge.</returns>
    public LinePlace[] Find(ReadOnlySpan<byte> request)
    {
        var sources = new Dictionary<ulong, Source>();
        var count = 0;
        var reader = new PushRequestReader(request);
        for (var token = reader.Read(); token == PushToken.Stream;)
        {
            var stream = _streams.Get(reader.Labels);
            for (token = reader.Read(); token == PushToken.Entry; token = reader.Read())
            {
                var key = stream.Key + EntrySource.GetKey(reader.EntryContent);
                if (!sources.TryGetValue(key, out var source)) sources[key] = source = new Source(stream.Labels, []);
                source.IsInterleaved |= !source.Stream.Equals(stream.Labels);
                var text = request.Overlaps(reader.Line, out var start) ? start..(start + reader.Line.Length) : default;
                source.Lines.Add(new Line(reader.Timestamp, count++, text));
            }
        }

        var places = new LinePlace[count];
        foreach (var source in sources.Values)
        {
            // Sorts the lines into the order in which ErrorScan reads them.
            var lines = CollectionsMarshal.AsSpan(source.Lines);
            if (source.IsInterleaved) lines.Sort((a, b) => (a.Time, a.Index).CompareTo((b.Time, b.Index)));
            var first = FindFirstStart(request, lines);
            var last = first + FindLastStart(request, lines[first..]);
            foreach (var line in lines[..first]) places[line.Index] = LinePlace.Leading;
            foreach (var line in lines[last..]) places[line.Index] = LinePlace.Trailing;
        }

        return places;
    }

    private static int FindFirstStart(ReadOnlySpan<byte> request, ReadOnlySpan<Line> lines)
    {
        var reader = default(EntryReader);
        var entries = 0;
        for (var i = 0; i < lines.Length; i++)
        {
            if (IsSureStart(request, lines, i)) return i;
            reader.Read(lines[i].Time, null, [], request[lines[i].Text]);
            if (!reader.Continues) entries++;
            if (entries <= EntriesMin || reader.Continues) continue;
            // Do not treat this line as the first certain start of an entry if it or the previous line is indented. If
            // a stack trace began in an earlier block, each of its frames can look like an entry.
            if (!IsIndented(request[lines[i].Text]) && !IsIndented(request[lines[i - 1].Text])) return i;
            if (i > EntryJoiner.LinesMax) return i;
        }

        return lines.Length;
    }

    private static bool IsIndented(ReadOnlySpan<byte> line) => line.IsEmpty || line[0] <= (byte)' ';

    /// <param name="lines">Lines of which the first begins an entry.</param>
    private static int FindLastStart(ReadOnlySpan<byte> request, ReadOnlySpan<Line> lines)
    {
        var start = Math.Max(0, lines.Length - 1);
        while (start > 0 && !IsSureStart(request, lines, start)) start--;
        var reader = default(EntryReader);
        var last = start;
        var entries = 0;
        for (var i = start; i < lines.Length; i++)
        {
            reader.Read(lines[i].Time, null, [], request[lines[i].Text]);
            if (reader.Continues) continue;
            entries++;
            last = i;
        }

        return entries > EntriesMin ? last : start;
    }

    private static bool IsSureStart(ReadOnlySpan<byte> request, ReadOnlySpan<Line> lines, int at) =>
        (at > 0 && lines[at].Time - lines[at - 1].Time > EntryReader.PauseMax)
        || EntryJoiner.BeginsEntry(request[lines[at].Text]);

    private sealed record KnownStream(LabelSet Labels, ulong Key);

    private readonly record struct Line(long Time, int Index, Range Text);

    private sealed record Source(LabelSet Stream, List<Line> Lines)
    {
        public bool IsInterleaved { get; set; }
    }
}
