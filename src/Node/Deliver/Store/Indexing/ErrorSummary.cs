using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Indexing;

/// <summary>Writes the section of a block's summary that describes its errors and warnings. It has the timestamps of
/// each kind of error. It also has a copy of the lines whose multi-line entries may cross the block's edges, which a
/// query joins with the lines of the neighbouring blocks. Not thread-safe.</summary>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed class ErrorSummary
{
    private readonly Dictionary<ulong, Kind> _kinds = [];
    private readonly EntryEdges _edges;
    private readonly ErrorScan _scan;

    public ErrorSummary(LabelSets labelSets)
    {
        _edges = new EntryEdges(labelSets);
        _scan = new ErrorScan(CreateQuery(LineLevel.Warn), labelSets, Add, CancellationToken.None);
    }

    /// <summary>Selects all entries of at least this level.</summary>
    public static LineQuery CreateQuery(LineLevel least) => new(
        LogFilter.All with { Levels = LogFilter.AllLevels & (LogFilter.AllLevels << (int)least) }, 0, long.MaxValue);

    /// <param name="oldest">The oldest timestamp in the block.</param>
    public void Write(ReadOnlySpan<byte> request, long oldest, Func<LabelSet, int> getIndex, PooledBytes section)
    {
        var places = _edges.Find(request);
        using var buffer = new PooledBytes();
        var room = buffer.Reserve(request.Length);
        section.WriteBytes(Slice(request, places, LinePlace.Leading, room));
        section.WriteBytes(Slice(request, places, LinePlace.Trailing, room));
        _kinds.Clear();
        _scan.Walk(Slice(request, places, LinePlace.Inner, room), new LineOrigin("", 0), null);
        _scan.Complete();
        foreach (var kind in _kinds.Values.OrderByDescending(kind => kind.Level))
        {
            section.WriteNumber(getIndex(kind.Stream));
            section.Append(kind.Encoded);
            section.WriteNumber(kind.WrittenAt);
            buffer.Clear();
            var previous = oldest;
            foreach (var time in kind.Times)
            {
                buffer.WriteSigned(unchecked(time - previous));
                previous = time;
            }

            section.WriteBytes(buffer.Span);
        }
    }

    private static Span<byte> Slice(ReadOnlySpan<byte> request, LinePlace[] places, LinePlace wanted, Span<byte> room)
    {
        var isWanted = Array.ConvertAll(places, place => place == wanted);
        return isWanted.Contains(true) ? room[..PushRequestSlice.Write(request, isWanted, room)] : [];
    }

    private void Add(ErrorEntry error)
    {
        var writtenAt = error.FindWrittenAt();
        var key = KindTable.GetKey(error, writtenAt);
        if (!_kinds.TryGetValue(key, out var kind))
            _kinds[key] = kind = new Kind(error.Stream, error.Level, KindTable.Encode(error, writtenAt), []);
        kind.WrittenAt = Math.Max(kind.WrittenAt, writtenAt);
        kind.Times.Add(error.Timestamp);
    }

    private sealed record Kind(LabelSet Stream, LineLevel Level, byte[] Encoded, List<long> Times)
    {
        public long WrittenAt { get; set; }
    }
}

/// <summary>Reads what <see cref="ErrorSummary"/> has written. The kinds with the highest level come first.</summary>
internal ref struct ErrorSummaryReader
{
    private readonly long _oldest;
    private SectionReader _kinds;
    private SectionReader _times;
    private long _time;
    private long _writtenAt;

    public ErrorSummaryReader(ReadOnlySpan<byte> section, long oldest)
    {
        _oldest = oldest;
        _kinds = new SectionReader(section);
        Leading = _kinds.ReadBytes();
        Trailing = _kinds.ReadBytes();
    }

    /// <summary>A <c>PushRequest</c> of the lines that are <see cref="LinePlace.Leading"/>.</summary>
    public ReadOnlySpan<byte> Leading { get; }

    public ReadOnlySpan<byte> Trailing { get; }

    /// <summary>Advances to the next kind, and reads its stream's index. Call <see cref="ReadKind"/> next.</summary>
    public bool TryReadStream(out int index)
    {
        index = _kinds.IsAtEnd ? -1 : (int)_kinds.ReadNumber();
        return index >= 0;
    }

    public SummarizedKind ReadKind(KindTable table, string tenant, LabelSet stream)
    {
        var kind = table.Read(ref _kinds, tenant, stream);
        _writtenAt = _kinds.ReadNumber();
        _times = new SectionReader(_kinds.ReadBytes());
        _time = _oldest;
        return kind;
    }

    /// <summary>Reads the current kind's next entry in the query's period.</summary>
    public bool TryReadEntry(LineQuery query, out ErrorTotal entry)
    {
        while (!_times.IsAtEnd)
        {
            _time = unchecked(_time + _times.ReadSigned());
            entry = new ErrorTotal(1, _time, _time, _writtenAt);
            if (query.Overlaps(_time, _time)) return true;
        }

        entry = default;
        return false;
    }
}
