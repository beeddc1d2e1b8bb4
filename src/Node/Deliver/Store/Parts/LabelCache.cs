using System.Text;
using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Checksums;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Parses the labels of streams and blocks, and caches the results within a budget. Thread-safe.</summary>
/// <remarks>A full cache admits nothing, and is cleared only after many misses. If each miss replaced an entry, a
/// search of many streams would never hit, and would leave its garbage in the oldest generation of the heap.</remarks>
internal sealed class LabelCache(LabelSets labelSets, long bytesMax)
{
    /// <summary>Blocks with more streams are not cached, because a few of them would use up the budget.</summary>
    private const int BlockStreamsMax = 400;

    /// <summary>The cache is cleared once the entries that it has rejected add up to this multiple of its
    /// budget.</summary>
    private const int RejectedBudgetsMax = 32;

    // Estimates of the memory that an entry takes.
    private const int StreamBytes = 400;
    private const int BytesPerLabelByte = 4;
    private const int BlockBytes = 160;
    private const int BytesPerBlockStream = 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, (byte[] Text, StreamRow Row)> _streams = [];
    private readonly Dictionary<StorePart, PartLabels> _blocks = [];
    private long _bytes;
    private long _rejectedBytes;
    private bool _hasOverflowed;

    /// <summary>Called each time a block's labels have been parsed, if the cache has ever overflowed, even if it has
    /// been cleared since. Called by one thread at a time.</summary>
    public Action? Overflowed { get; set; }

    /// <param name="text">The text of the labels. Malformed labels are treated as an empty set.</param>
    public StreamRow GetStream(string tenant, ReadOnlySpan<byte> text)
    {
        lock (_gate) return GetOrAddStream(tenant, text, labelSets);
    }

    public PartLabels? Find(StorePart part)
    {
        lock (_gate) return _blocks.GetValueOrDefault(part);
    }

    /// <param name="stored">The block's labels section, as it is stored.</param>
    /// <returns>Null if the section is damaged.</returns>
    public PartLabels? Parse(StoreBlock block, ReadOnlySpan<byte> stored)
    {
        using var codec = new SectionCodec();
        using var section = codec.Unpack(stored);
        if (section is null) return null;
        var count = 0;
        var total = 0L;
        for (var sizes = new LabelsReader(section.Span); sizes.TryRead(); count++) total += sizes.Bytes;

        total = Math.Max(1, total);
        var labels = new PartLabels(block, new StreamRow[count], new int[count], new long[count]);
        // Once the cache is full, use a temporary table of label sets, because the shared one would keep an entry for
        // each stream that the cache rejects.
        var sets = Volatile.Read(ref _rejectedBytes) == 0 ? labelSets : new LabelSets();
        var reader = new LabelsReader(section.Span);
        for (var i = 0; reader.TryRead(); i++)
        {
            lock (_gate) labels.Streams[i] = GetOrAddStream(block.Tenant, reader.Text, sets);
            labels.Bytes[i] = (int)((block.Bytes * reader.Bytes + total - 1) / total);
            labels.Starts[i] = reader.Oldest;
        }

        lock (_gate)
            if (_hasOverflowed) Overflowed?.Invoke();
        return labels;
    }

    public void Add(PartLabels labels)
    {
        lock (_gate)
        {
            if (labels.Streams.Length > BlockStreamsMax || labels.Part.IsRemoved) return;
            if (!_blocks.ContainsKey(labels.Part) && TryCharge(GetSize(labels))) _blocks[labels.Part] = labels;
        }
    }

    /// <summary>Removes a part from the cache. Call this after the part was marked as removed.</summary>
    public void Remove(StorePart part)
    {
        lock (_gate)
            if (_blocks.Remove(part, out var labels)) _bytes -= GetSize(labels);
    }

    public void Clear()
    {
        lock (_gate)
        {
            _streams.Clear();
            _blocks.Clear();
            _bytes = 0;
            _rejectedBytes = 0;
        }
    }

    private static int GetSize(PartLabels labels) => BlockBytes + labels.Streams.Length * BytesPerBlockStream;

    private StreamRow GetOrAddStream(string tenant, ReadOnlySpan<byte> text, LabelSets sets)
    {
        var hash = TableHash.Of(text, (ulong)tenant.GetHashCode(StringComparison.Ordinal));
        if (_streams.TryGetValue(hash, out var known) && known.Row.Tenant == tenant && text.SequenceEqual(known.Text))
            return known.Row;
        var pushed = PushDecoder.ParseLabels(Encoding.UTF8.GetString(text), sets) ?? sets.Empty;
        var row = new StreamRow(tenant, ServiceName.AddTo(pushed, sets));
        if (TryCharge(StreamBytes + text.Length * BytesPerLabelByte)) _streams[hash] = (text.ToArray(), row);
        return row;
    }

    private bool TryCharge(int bytes)
    {
        // Admit nothing after the first rejection, because a cached block could then refer to streams that the budget
        // does not count.
        if (_rejectedBytes == 0 && _bytes + bytes <= bytesMax)
        {
            _bytes += bytes;
            return true;
        }

        _hasOverflowed = true;
        _rejectedBytes += bytes;
        if (_rejectedBytes > RejectedBudgetsMax * bytesMax) Clear();
        return false;
    }
}
