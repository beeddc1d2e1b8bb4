using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.Deliver.Store.Indexing;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Builds blocks with their summaries. It keeps a few MB of buffers between blocks. Not thread-safe.</summary>
internal sealed class BlockBuilder(LabelSets labelSets) : IDisposable
{
    /// <summary>The version of the summaries. Those of another version are rebuilt in the background.</summary>
    public const int SummaryVersion =
        RulesVersion * 10_000 + ErrorFingerprint.Version * 100 + ErrorFingerprint.Revision;

    /// <summary>The version of the rules that build summaries. Raise it when a summary's layout changes, or a rule for
    /// words, levels, entries or titles.</summary>
    private const int RulesVersion = 2;

    // Limits on the sizes of a summary's sections, as shares of the block's compressed lines. The errors section may be
    // larger by ErrorBytesAllowed. If nearly every line is a different kind of error, that section exceeds its limit
    // and would save nothing, so it is left empty and queries read the lines instead.
    private const double ShareMin = 0.03;
    private const double WordsShareMax = 0.25;
    private const double ErrorsShareMax = 1.5;
    private const int ErrorBytesAllowed = 16 << 10;

    /// <summary>The target size of a block, as a share of its uncompressed lines. Lines that hardly compress, such as
    /// Base64, get a smaller summary to stay near it. Otherwise, converting a full store would have to evict
    /// lines.</summary>
    private const double StoredShareMax = 0.8;

    private readonly SectionCodec _codec = new();
    private readonly BlockEncoder _encoder = new();
    private readonly LineSummary _lines = new(labelSets);
    private readonly ErrorSummary _errors = new(labelSets);
    private readonly StreamCache<LabelSet> _streams = new(labelSets, pushed => ServiceName.AddTo(pushed, labelSets));

    /// <param name="pushes">A <c>PushRequest</c>. It is disposed early, so that at most two block-sized buffers are
    /// rented at a time.</param>
    /// <param name="sources">The parts that the lines come from, in their order.</param>
    /// <param name="keptFrom">Lines older than this time are omitted, in ns since the epoch.</param>
    /// <returns>Null if there is no line.</returns>
    public StoreBlock? Build(PooledBytes pushes, IReadOnlyList<StorePart> sources, long keptFrom)
    {
        using var labels = new PooledBytes();
        using var lines = new PooledBytes(pushes.Length);
        if (_encoder.Encode(pushes.Span, keptFrom, labels, lines) is not var (oldest, newest)) return null;
        var pushedBytes = pushes.Length;
        pushes.Dispose();
        var packed = _codec.Pack(lines.Span);
        using var quiet = new PooledBytes();
        QuietStreams.Write(labels.Span, lines.Span, quiet);

        // Extend the block's time range over damaged sources. Their lost lines may have been the first or the last, and
        // a query for that time must still report the loss.
        foreach (var damaged in sources.Where(source => source.HasLostLines))
        {
            oldest = Math.Min(oldest, Math.Max(damaged.Oldest, keptFrom));
            newest = Math.Max(newest, damaged.Newest);
        }

        // Decode the block again, so that its summary describes the lines exactly as queries will read them.
        using var request = new PooledBytes(pushedBytes);
        BlockDecoder.Decode(labels.Span, lines.Span, null, request);
        lines.Dispose();
        var block = new StoreBlock
        {
            Tenant = sources[0].Tenant, FirstPush = sources[0].FirstPush, LastPush = sources[^1].LastPush,
            Oldest = oldest, Newest = newest, Unpacked = request.Length, IsReserved = sources[0].IsReserved,
            HasLostLines = sources.Any(source => source.HasLostLines), HasSummary = true,
        };
        var indexes = IndexStreams(labels.Span);
        int GetIndex(LabelSet stream) => indexes[ServiceName.AddTo(stream, labelSets)];

        var spareShare = StoredShareMax * request.Length / packed.Length - 1;
        var wordsShare = Math.Clamp(spareShare, ShareMin, WordsShareMax);
        var errorsShare = Math.Clamp(spareShare - wordsShare, ShareMin, ErrorsShareMax);
        var words = WordFilter.Create((int)(packed.Length * wordsShare));
        using var counts = new PooledBytes();
        using var errors = new PooledBytes();
        _lines.Write(request.Span, GetIndex, words, counts);
        _errors.Write(request.Span, oldest, GetIndex, errors);
        var packedErrors = _codec.Pack(errors.Span);
        if (packedErrors.Length > ErrorBytesAllowed + packed.Length * errorsShare) packedErrors = _codec.Pack([]);
        block.Sections =
        [
            _codec.Pack(labels.Span), packed, _codec.Pack(words.Shrink().Bytes, compresses: false),
            _codec.Pack(counts.Span), packedErrors, _codec.Pack(quiet.Span),
        ];
        block.Bytes = block.Sections.Sum(section => section.Length);
        return block;
    }

    public void Dispose() => _codec.Dispose();

    private Dictionary<LabelSet, int> IndexStreams(ReadOnlySpan<byte> labels)
    {
        var indexes = new Dictionary<LabelSet, int>();
        var reader = new LabelsReader(labels);
        for (var index = 0; reader.TryRead(); index++) indexes[_streams.Get(reader.Text)] = index;
        return indexes;
    }
}
