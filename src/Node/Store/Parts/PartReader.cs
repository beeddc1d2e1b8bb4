using Weir.Node.Store.Blocks;
using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Protocol.Loki;
using Weir.Protocol.Protobuf;
using Weir.Protocol.Snappy;

namespace Weir.Node.Store.Parts;

/// <summary>Decodes parts and their summaries outside the store's lock, and remembers the damage that it meets. Each
/// result is valid until the next call of the same method. Not thread-safe.</summary>
internal sealed class PartReader(PartCatalog catalog) : IDisposable
{
    private readonly SectionCodec _codec = new();
    private readonly BlockLabels _labels = new(catalog.LabelSets);
    private readonly PooledBytes _stored = new();
    private readonly PooledBytes _request = new();
    private readonly List<LineGroup> _groups = [];
    private long _damagedFrom = long.MaxValue;
    private long _damagedTo = long.MinValue;

    /// <summary>The last push in the part that was read last.</summary>
    public long LastPush { get; private set; }

    /// <returns>Null if no part with lost lines was met.</returns>
    public string? DescribeDamage() => _damagedFrom > _damagedTo ? null
        : $"the store is damaged, and has lost lines between {SearchProgress.Format(_damagedFrom)} and "
            + SearchProgress.Format(_damagedTo);

    /// <summary>Call it for a part that could have had lines of the answer.</summary>
    public void NoteDamage(StorePart part)
    {
        if (!part.HasLostLines) return;
        _damagedFrom = Math.Min(_damagedFrom, part.Oldest);
        _damagedTo = Math.Max(_damagedTo, part.Newest);
    }

    public StreamRow GetStream(string tenant, ReadOnlySpan<byte> labels) => _labels.GetStream(tenant, labels);

    /// <returns>A <c>PushRequest</c> of the wanted streams. It can have lines outside the period.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public ReadOnlySpan<byte> ReadLines(
        StorePart listed, Func<StreamRow, bool> isWanted, long from = long.MinValue, long to = long.MaxValue)
    {
        _stored.Clear();
        _request.Clear();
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
        var content = _codec.Unpack(new SectionReader(_stored.Span).ReadBytes());
        if (content is not null) return (block, content);
        catalog.DiscardSummary(block);
        return null;
    }

    /// <returns>Null if the lines have to be read instead.</returns>
    public (StoreBlock Block, List<LineGroup> Groups)? ReadGroups(StorePart listed)
    {
        if (listed.HasLostLines || ReadSummary(listed, Section.Counts) is not var (block, content)) return null;
        _groups.Clear();
        using (content) LineSummary.ReadGroups(content.Span, block.Oldest, block.Newest, _groups);
        return (block, _groups);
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

    private bool TryDecode(StoreBlock block, Func<StreamRow, bool> isWanted)
    {
        var sections = new SectionReader(_stored.Span);
        using var labels = _codec.Unpack(sections.ReadBytes());
        using var lines = _codec.Unpack(sections.ReadBytes());
        if (labels is null || lines is null || block.Streams.Length == 0) return false;
        try
        {
            _request.Reserve(lines.Length);
            BlockDecoder.Decode(labels.Span, lines.Span, index => isWanted(block.Streams[index]), _request);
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
