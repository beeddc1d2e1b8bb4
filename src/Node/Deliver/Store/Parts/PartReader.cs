using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Indexing;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Loki;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Snappy;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Decodes parts and their summaries outside the store's lock, and records the damage that it encounters. Each
/// result is valid until the next call of the same method. Not thread-safe.</summary>
internal sealed class PartReader(PartCatalog catalog) : IDisposable
{
    private readonly SectionCodec _codec = new();
    private readonly PooledBytes _stored = new();
    private readonly PooledBytes _request = new();
    private readonly List<LineGroup> _groups = [];
    private PartLabels? _labels; // the labels of the block that was read last
    private long _damagedFrom = long.MaxValue;
    private long _damagedTo = long.MinValue;

    /// <summary>The id of the last push in the most recently read part.</summary>
    public long LastPush { get; private set; }

    /// <returns>A description of the lost period; null if no part with lost lines was encountered.</returns>
    public string? DescribeDamage() => _damagedFrom > _damagedTo ? null
        : $"the store is damaged, and has lost lines between {SearchProgress.Format(_damagedFrom)} and "
            + SearchProgress.Format(_damagedTo);

    /// <summary>Records a part's lost lines, if any. Call this for each part that could have had matching
    /// lines.</summary>
    public void NoteDamage(StorePart part)
    {
        if (!part.HasLostLines) return;
        _damagedFrom = Math.Min(_damagedFrom, part.Oldest);
        _damagedTo = Math.Max(_damagedTo, part.Newest);
    }

    public StreamRow GetStream(string tenant, ReadOnlySpan<byte> labels) => catalog.Labels.GetStream(tenant, labels);

    /// <inheritdoc cref="PartCatalog.ReadLabels"/>
    public PartLabels ReadLabels(StorePart listed)
    {
        if (_labels?.Part == listed) return _labels;
        var labels = catalog.ReadLabels(listed);
        if (labels.Part is StoreBlock) _labels = labels;
        return labels;
    }

    /// <returns>Whether the part has a wanted stream. Also true for a part with lost lines, so that the caller reads
    /// it, and the response reports the loss.</returns>
    public bool MayHave(StorePart listed, Func<StreamRow, bool> isWanted)
    {
        var labels = ReadLabels(listed);
        return labels.Part.HasLostLines || labels.Streams.Any(isWanted);
    }

    /// <returns>The streams that the block's summary refers to; null if the labels are damaged, or the block has been
    /// replaced.</returns>
    public StreamRow[]? FindStreams(StoreBlock block)
    {
        var labels = ReadLabels(block);
        return labels.Part == block && labels.Streams.Length > 0 ? labels.Streams : null;
    }

    /// <returns>A <c>PushRequest</c> of the wanted streams. It can have lines outside the period.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public ReadOnlySpan<byte> ReadLines(
        StorePart listed, Func<StreamRow, bool> isWanted, long from = long.MinValue, long to = long.MaxValue)
    {
        _request.Clear();
        if (listed is StoreBlock quiet && TryReadQuietStreams(quiet, isWanted)) return _request.Span;
        _stored.Clear();
        var part = catalog.CopyLines(listed, from, to, _stored, out var lastPush);
        if (part is null) return [];
        LastPush = lastPush;
        var isWhole = part is StoreBlock block ? TryDecode(block, isWanted) : TryDecodePushes(part, isWanted);
        if (!isWhole) catalog.MarkDamaged(part);
        NoteDamage(part);
        return _request.Span;
    }

    /// <returns>Null if the part has no valid summary. The caller disposes the content.</returns>
    public (StoreBlock Block, PooledBytes Content)? ReadSummary(StorePart listed, Section section)
    {
        _stored.Clear();
        var block = catalog.CopySummary(listed, section, _stored);
        if (block is null) return null;
        var stored = new SectionReader(_stored.Span).ReadBytes();
        if (stored.IsEmpty && section == Section.QuietStreams) return null; // this section is optional
        var content = _codec.Unpack(stored);
        if (content is not null) return (block, content);
        catalog.DiscardSummary(block);
        return null;
    }

    /// <returns>Null if the lines have to be read instead.</returns>
    public (StreamRow[] Streams, List<LineGroup> Groups)? ReadGroups(StorePart listed)
    {
        if (listed.HasLostLines || ReadSummary(listed, Section.Counts) is not var (block, content)) return null;
        _groups.Clear();
        using (content) LineSummary.ReadGroups(content.Span, block.Oldest, block.Newest, _groups);
        LastPush = block.LastPush;
        var streams = FindStreams(block);
        return streams is null ? null : (streams, _groups);
    }

    /// <returns>False if the part's summary shows that it lacks a word.</returns>
    public bool MayHave(StorePart listed, RequiredTexts required)
    {
        if (!required.HasWords || listed.HasLostLines) return true;
        using var words = ReadSummary(listed, Section.Words)?.Content;
        return words is null || required.MayBeInFilter(words.Span);
    }

    public void Dispose()
    {
        _codec.Dispose();
        _stored.Dispose();
        _request.Dispose();
    }

    private static bool IsWellFormed(ReadOnlySpan<byte> request)
    {
        var reader = new PushRequestReader(request);
        var token = reader.Read();
        while (token is PushToken.Stream or PushToken.Entry) token = reader.Read();
        return token == PushToken.End;
    }

    /// <returns>False if the block's lines have to be decoded.</returns>
    private bool TryReadQuietStreams(StoreBlock block, Func<StreamRow, bool> isWanted)
    {
        var labels = ReadLabels(block);
        if (labels.Part != block || block.HasLostLines) return false;
        var wanted = new List<int>();
        var bytes = 0L;
        foreach (var (index, stream) in labels.Streams.Index())
        {
            if (!isWanted(stream)) continue;
            wanted.Add(index);
            bytes += labels.Bytes[index];
            if (!QuietStreams.MayHave(bytes, block.Bytes)) return false;
        }

        if (ReadSummary(block, Section.QuietStreams) is not var (current, content)) return false;
        using (content)
        {
            if (current != block || !QuietStreams.TryRead(content.Span, wanted, out var request)) return false;
            var copy = _request.Reserve(request.Length)[..request.Length];
            request.CopyTo(copy);
            _request.Advance(KeepWanted(block.Tenant, copy, isWanted));
            LastPush = block.LastPush;
            return true;
        }
    }

    private bool TryDecode(StoreBlock block, Func<StreamRow, bool> isWanted)
    {
        var sections = new SectionReader(_stored.Span);
        var storedLabels = sections.ReadBytes();
        // Parse the labels from the copied bytes, because the block may have been replaced in the catalog since.
        if (_labels?.Part != block || _labels.Streams.Length == 0) _labels = catalog.Labels.Parse(block, storedLabels);
        var streams = _labels?.Streams;
        using var labels = _codec.Unpack(storedLabels);
        using var lines = _codec.Unpack(sections.ReadBytes());
        if (labels is null || lines is null || streams is null) return false;
        try
        {
            _request.Reserve(lines.Length);
            BlockDecoder.Decode(labels.Span, lines.Span, index => isWanted(streams[index]), _request);
            return true;
        }
        catch (InvalidDataException)
        {
            _request.Clear();
            return false;
        }
    }

    /// <returns>False if a damaged push was left out.</returns>
    private bool TryDecodePushes(StorePart segment, Func<StreamRow, bool> isWanted)
    {
        var isWhole = true;
        for (var bodies = new SectionReader(_stored.Span); !bodies.IsAtEnd;)
        {
            var body = bodies.ReadBytes();
            if (!SnappyDecoder.TryGetUncompressedLength(body, out var length) || length > segment.Unpacked)
            {
                isWhole = false;
                continue;
            }

            var push = _request.Reserve(length)[..length];
            if (SnappyDecoder.TryDecompress(body, push, out _) && IsWellFormed(push))
                _request.Advance(KeepWanted(segment.Tenant, push, isWanted));
            else isWhole = false;
        }

        return isWhole;
    }

    /// <summary>Moves the wanted streams to the start of the push, and returns their length.</summary>
    private int KeepWanted(string tenant, Span<byte> push, Func<StreamRow, bool> isWanted)
    {
        var length = 0;
        var start = 0;
        for (var fields = new FieldReader(push); fields.TryRead(); start = fields.Offset)
        {
            var field = push[start..fields.Offset];
            var reader = new PushRequestReader(field);
            if (reader.Read() != PushToken.Stream || !isWanted(GetStream(tenant, reader.Labels))) continue;
            field.CopyTo(push[length..]);
            length += field.Length;
        }

        return length;
    }
}
