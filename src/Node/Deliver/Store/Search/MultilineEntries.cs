using System.Runtime.InteropServices;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Search;

/// <summary>A line of a push, and its place in an entry.</summary>
/// <param name="Source">Its <see cref="EntrySource"/> key.</param>
/// <param name="Index">The position among the streams and lines of the push, in wire order.</param>
/// <param name="Text">The range of the line's text in the request.</param>
/// <param name="Content">The range of the line's metadata in the request.</param>
internal record struct PushLine(
    ulong Source, long Timestamp, int Index, LabelSet Stream, LineLevel? StreamLevel, Range Text, Range Content)
{
    public LineLevel Level { get; set; }

    /// <summary>The level of the line's entry, as far as the entry is in this push.</summary>
    public LineLevel EntryLevel { get; set; }

    /// <summary>The range of the entry's first line in the request.</summary>
    public Range FirstText { get; set; }
}

/// <summary>Groups the lines of one push at a time into multi-line entries. It parses the push only on demand, for
/// example when a line's level depends on the lines before it, or when a caller asks for all lines. Not
/// thread-safe.</summary>
internal sealed class MultilineEntries(LabelSets labelSets)
{
    private readonly List<PushLine> _lines = [];
    private readonly StreamCache<KnownStream> _streams =
        new(labelSets, labels => new KnownStream(labels, EntrySource.GetKey(labels), LineLevels.OfStream(labels)));
    private readonly LabelSet _empty = labelSets.Empty;

    // Maps a line's index to its position in _lines.
    private readonly List<int> _places = [];
    private bool _isJoined;
    private bool _followsError;

    /// <summary>Resets the state. Call this before each push.</summary>
    public void Reset()
    {
        _isJoined = false;
        _followsError = false;
    }

    /// <summary>Returns the level of the reader's line. Unlike <see cref="LineLevels.Of"/>, it considers the line's
    /// entry, so that a multi-line error counts once.</summary>
    /// <param name="index">See <see cref="PushLine.Index"/>.</param>
    public LineLevel GetLevel(ReadOnlySpan<byte> request, int index, LineLevel? ofStream, in PushRequestReader reader)
    {
        if ((LineLevels.OfMetadata(reader.EntryContent) ?? ofStream) is { } stated) return stated;
        var line = reader.Line;
        var level = LineLevels.OfText(line);
        // If a line of a stack trace seems to state a level, that level is error or above, or the line is indented.
        // Checking that first avoids parsing the push for most lines.
        var mayContinue = level >= LineLevel.Error || (level != LineLevel.Unknown && line[0] <= (byte)' ');
        return mayContinue && !EntryJoiner.BeginsEntry(line) ? GetLine(request, index).Level : level;
    }

    /// <summary>Whether a line without a level continues an error. Call it for the lines in their order, because only a
    /// line that follows an error is parsed.</summary>
    /// <param name="index">See <see cref="PushLine.Index"/>.</param>
    public bool CheckTraceLine(ReadOnlySpan<byte> request, int index, LineLevel level, ReadOnlySpan<byte> line)
    {
        var isTraceLine = _followsError && level == LineLevel.Unknown && !EntryJoiner.BeginsEntry(line)
            && GetLine(request, index).EntryLevel >= LineLevel.Error;
        _followsError = isTraceLine || level >= LineLevel.Error;
        return isTraceLine;
    }

    /// <param name="index">See <see cref="PushLine.Index"/>.</param>
    public PushLine GetLine(ReadOnlySpan<byte> request, int index) => GetLines(request)[_places[index]];

    /// <returns>The lines, grouped by source, and oldest first within a source.</returns>
    public ReadOnlySpan<PushLine> GetLines(ReadOnlySpan<byte> request)
    {
        if (!_isJoined)
        {
            List(request);
            Join(request, CollectionsMarshal.AsSpan(_lines));
            _isJoined = true;
        }

        return CollectionsMarshal.AsSpan(_lines);
    }

    private void List(ReadOnlySpan<byte> request)
    {
        _lines.Clear();
        var (stream, key, level, isSorted) = (_empty, 0UL, (LineLevel?)null, true);
        var reader = new PushRequestReader(request);
        var index = 0;
        for (; reader.Read() is (PushToken.Stream or PushToken.Entry) and var token; index++)
        {
            if (token == PushToken.Stream)
            {
                (stream, key, level) = _streams.Get(reader.Labels);
                continue;
            }

            var line = new PushLine(
                key + EntrySource.GetKey(reader.EntryContent), reader.Timestamp, index, stream, level,
                Locate(request, reader.Line), Locate(request, reader.EntryContent));
            isSorted = isSorted && (_lines.Count == 0 || Compare(_lines[^1], line) < 0);
            _lines.Add(line);
        }

        if (!isSorted) _lines.Sort(Compare);
        CollectionsMarshal.SetCount(_places, index);
        for (var place = 0; place < _lines.Count; place++) _places[_lines[place].Index] = place;
    }

    private static void Join(ReadOnlySpan<byte> request, Span<PushLine> lines)
    {
        var reader = default(EntryReader);
        var start = 0;
        for (var i = 0; i < lines.Length; i++)
        {
            ref var line = ref lines[i];
            var entryLevel = reader.EntryLevel;
            if (i == 0 || lines[i - 1].Source != line.Source) reader = default;
            line.Level = reader.Read(line.Timestamp, line.StreamLevel, request[line.Content], request[line.Text]);
            if (reader.Continues) continue;
            Describe(lines[start..i], entryLevel);
            start = i;
        }

        Describe(lines[start..], reader.EntryLevel);
    }

    private static void Describe(Span<PushLine> entry, LineLevel level)
    {
        foreach (ref var line in entry)
        {
            line.EntryLevel = level;
            line.FirstText = entry[0].Text;
        }
    }

    private static int Compare(PushLine one, PushLine other) =>
        one.Source != other.Source ? one.Source.CompareTo(other.Source)
        : one.Timestamp != other.Timestamp ? one.Timestamp.CompareTo(other.Timestamp)
        : one.Index.CompareTo(other.Index);

    private static Range Locate(ReadOnlySpan<byte> request, ReadOnlySpan<byte> part) =>
        request.Overlaps(part, out var start) ? start..(start + part.Length) : default;

    private sealed record KnownStream(LabelSet Labels, ulong Key, LineLevel? Level);
}
