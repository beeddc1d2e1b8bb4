using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Statistics about one stream in the blocks. Only the thread that replaces parts changes them. Times are ns
/// since the epoch.</summary>
/// <param name="FirstCounted">The <see cref="StoreBlock.Sequence"/> of the first block that the statistics
/// include.</param>
internal sealed record KnownStream(StreamRow Row, long FirstCounted)
{
    public int Blocks { get; set; }

    /// <summary>An upper bound for the timestamps of the stream's lines.</summary>
    public long Newest { get; set; } = long.MinValue;

    /// <summary>The timestamp of the stream's oldest line in a block, for the block in which that timestamp is
    /// latest.</summary>
    public long LatestStart { get; set; } = long.MinValue;

    /// <summary>Null if the stream has no lines in the reserve.</summary>
    public ReservedLines? Reserved { get; set; }
}

/// <summary>Statistics about one stream's lines in the reserve.</summary>
internal sealed class ReservedLines
{
    public int Blocks { get; set; }

    public long Bytes { get; set; }

    /// <summary>From this time on, the reserve still has every line of the stream that it received.</summary>
    public long From { get; set; } = long.MaxValue;

    /// <summary>An upper bound for the timestamps of the reserved lines.</summary>
    public long Newest { get; set; } = long.MinValue;

    /// <summary>No block that ends before this push has reserved lines of the stream.</summary>
    public long FirstPush { get; set; } = long.MaxValue;
}

/// <summary>The streams that the store knows without reading a block.</summary>
/// <param name="MissingUntil">Streams without a line after this time may be missing from the lists.</param>
/// <param name="ServicesMissingUntil">Whole services without a line after this time may be missing from the
/// lists.</param>
internal sealed record KnownStreams(
    KnownStream[] OfBlocks, StreamRow[] OfHead, long MissingUntil, long ServicesMissingUntil)
{
    /// <summary>The streams of the blocks and of the head. A stream can appear twice.</summary>
    public IEnumerable<StreamRow> Rows => OfBlocks.Select(stream => stream.Row).Concat(OfHead);

    public bool IsCompleteFrom(long time) => MissingUntil == long.MinValue || MissingUntil < time;
}

/// <summary>Keeps an in-memory list of the streams in the store's blocks, up to a limit. Beyond the limit, it forgets
/// the streams that have been idle longest, but keeps the most recent stream of each service in preference to others.
/// Streams with lines in the reserve (see <see cref="StorePart.IsReserved"/>) are never forgotten for lack of room. Not
/// thread-safe.</summary>
/// <param name="streamsMax">The limit on streams. Streams with lines in the reserve do not count, because eviction
/// limits their number.</param>
internal sealed class StreamDirectory(int streamsMax)
{
    private readonly Dictionary<StreamRow, KnownStream> _streams = [];
    private KnownStream[]? _listed;
    private long _sequence;
    private int _pinned;
    private long _missingUntil = long.MinValue;
    private long _servicesMissingUntil = long.MinValue;

    public KnownStreams List(StreamRow[] ofHead) =>
        new(_listed ??= [.. _streams.Values], ofHead, _missingUntil, _servicesMissingUntil);

    /// <param name="removed">The labels of the removed parts. Unreadable labels are empty, and their streams then stay
    /// known.</param>
    public void Exchange(IEnumerable<PartLabels> removed, PartLabels? added)
    {
        var kept = new HashSet<StreamRow>(added?.Part.IsReserved == true ? added.Streams : []);
        if (added is not null) Add(added);
        foreach (var labels in removed)
            if (labels.Part is StoreBlock block) Remove(labels, block.Sequence, block.IsReserved, kept);
    }

    /// <summary>Moves a block's streams to the reserve. Call this after the block was marked as reserved.</summary>
    public void MoveToReserve(PartLabels labels)
    {
        var sequence = ((StoreBlock)labels.Part).Sequence;
        Add(labels);
        Remove(labels, sequence, isReserved: false, []);
    }

    public void Add(PartLabels labels)
    {
        var block = (StoreBlock)labels.Part;
        block.Sequence = ++_sequence;
        foreach (var (index, row) in labels.Streams.Index())
        {
            if (!_streams.TryGetValue(row, out var stream))
            {
                _streams[row] = stream = new KnownStream(row, block.Sequence);
                _listed = null;
            }

            stream.Blocks++;
            stream.Newest = Math.Max(stream.Newest, block.Newest);
            stream.LatestStart = Math.Max(stream.LatestStart, labels.Starts[index]);
            if (!block.IsReserved) continue;

            var reserved = stream.Reserved ??= new ReservedLines();
            reserved.Blocks++;
            reserved.Bytes += labels.Bytes[index];
            reserved.From = Math.Min(reserved.From, labels.Starts[index]);
            reserved.Newest = Math.Max(reserved.Newest, block.Newest);
            reserved.FirstPush = Math.Min(reserved.FirstPush, block.FirstPush);
        }

        if (_streams.Count > streamsMax + _pinned) Trim();
    }

    /// <param name="kept">The streams whose lines stay in the reserve, in another block.</param>
    private void Remove(PartLabels labels, long sequence, bool isReserved, HashSet<StreamRow> kept)
    {
        var end = Math.Min(labels.Part.Newest, long.MaxValue - 1) + 1;
        if (isReserved && labels.Streams.Length == 0)
        {
            // The labels are unreadable, so any stream may have had lines in the block.
            foreach (var stream in _streams.Values) stream.Reserved?.From = Math.Max(stream.Reserved.From, end);
        }

        foreach (var (index, row) in labels.Streams.Index())
        {
            if (!_streams.TryGetValue(row, out var stream) || sequence < stream.FirstCounted) continue;
            if (--stream.Blocks == 0)
            {
                _streams.Remove(row);
                _listed = null;
            }

            var reserved = stream.Reserved;
            if (!isReserved || reserved is null) continue;
            reserved.Bytes -= labels.Bytes[index];
            if (!kept.Contains(row)) reserved.From = Math.Max(reserved.From, end);
            if (--reserved.Blocks == 0) stream.Reserved = null;
        }
    }

    /// <summary>Forgets streams until a quarter of the limit is free, so that trimming is rare.</summary>
    private void Trim()
    {
        var services = new HashSet<(string Tenant, ServiceOrigin Origin, string Name)>();
        var newestOfService = new List<KnownStream>();
        var others = new List<KnownStream>();
        foreach (var stream in _streams.Values.OrderByDescending(stream => stream.Newest))
        {
            var row = stream.Row;
            var service = (row.Tenant, ServiceOrigin.Read(row.Service, row.Labels), ServiceName.Of(row.Labels));
            var isNewest = services.Add(service);
            if (stream.Reserved is null) (isNewest ? newestOfService : others).Add(stream);
        }

        _pinned = _streams.Count - newestOfService.Count - others.Count;
        _listed = null;
        var keptMax = streamsMax - streamsMax / 4;
        if (newestOfService.Count > keptMax)
            _servicesMissingUntil = Math.Max(_servicesMissingUntil, newestOfService[keptMax].Newest);
        foreach (var stream in newestOfService.Concat(others).Skip(keptMax))
        {
            _streams.Remove(stream.Row);
            _missingUntil = Math.Max(_missingUntil, stream.Newest);
        }
    }
}
