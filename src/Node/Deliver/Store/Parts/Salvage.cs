using Weir.Node.Deliver.Store.Blocks;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Turns the readable parts of a damaged file into blocks, oldest first and each push once. Not thread-safe.
/// </summary>
/// <remarks>A write-ahead log from another point in time can corrupt an intact file, so the file is also read without
/// its log.</remarks>
internal sealed class Salvage(PartCatalog catalog, StoreLoss loss) : IDisposable
{
    private readonly List<SalvageView> _views = [];
    private readonly Queue<(SalvageView View, StorePart Part)> _parts = [];
    private readonly SectionCodec _codec = new();
    private readonly BlockBuilder _builder = new(catalog.LabelSets);

    // By tenant, the last push that has been recovered.
    private readonly Dictionary<string, long> _recovered = new(StringComparer.Ordinal);
    private bool _mayOverlap;

    /// <summary>The loss, including the lines that the recovery has found to be missing so far.</summary>
    public StoreLoss Loss { get; private set; } = loss;

    public long EvictedUntil { get; private set; }

    public bool IsDone => _parts.Count == 0;

    /// <summary>Lists the parts. Those that an earlier run has recovered will be skipped.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Begin(string path)
    {
        foreach (var part in catalog.List().Where(part => part.LastPush < Loss.RecoversBefore))
            _recovered[part.Tenant] = Math.Max(part.LastPush, _recovered.GetValueOrDefault(part.Tenant));
        var parts = new List<(SalvageView View, StorePart Part)>();
        var isComplete = false;
        if (File.Exists(path))
        {
            var isLogOlder = StoreCheck.FindLastPush(path, true) < StoreCheck.FindLastPush(path, false);
            isComplete = AddView(readsLog: true).IsComplete && !isLogOlder;
            if (!isComplete) AddView(readsLog: false);
        }

        _mayOverlap = !isComplete;
        var earlier = isComplete ? _views[0].EarlierLoss : null;
        if (earlier is null || earlier.IsRecovering) AddUnknownLoss();
        else if (earlier.To > 0) Loss = Loss.Add(earlier.From, earlier.To);
        // A block is ordered before the pushes that it was merged from.
        var ordered = parts.OrderBy(entry => entry.Part.FirstPush).ThenBy(entry => entry.Part is HeadSegment)
            .ThenByDescending(entry => entry.Part.LastPush);
        foreach (var entry in ordered) _parts.Enqueue(entry);

        SalvageView AddView(bool readsLog)
        {
            var view = new SalvageView(path, readsLog, catalog.LabelSets);
            _views.Add(view);
            parts.AddRange(view.ListParts(catalog.Limits).Select(part => (view, part)));
            EvictedUntil = Math.Max(EvictedUntil, Math.Min(view.EvictedUntil, Loss.ReplacedAt));
            return view;
        }
    }

    /// <returns>Null if the next part has no line that is both readable and new.</returns>
    /// <exception cref="IOException">The disk failed. Begin again with a new instance.</exception>
    public StoreBlock? ReadNext()
    {
        var (view, part) = _parts.Dequeue();
        var recovered = _recovered.GetValueOrDefault(part.Tenant);
        if (part.LastPush <= recovered) return null;
        StoreBlock? block = null;
        var isTooLarge = part is HeadSegment { Unpacked: > StoreLimits.MergedBytesMax };
        if (isTooLarge || part.LastPush >= Loss.RecoversBefore) AddUnknownLoss();
        else if (part is HeadSegment segment) block = Merge(view, segment, recovered);
        else block = Copy(view, (StoreBlock)part, recovered);
        if (block is not null && _mayOverlap) _recovered[part.Tenant] = part.LastPush;
        return block;
    }

    public void Dispose()
    {
        foreach (var view in _views) view.Dispose();
        _codec.Dispose();
        _builder.Dispose();
    }

    private void AddUnknownLoss() => Loss = Loss.Add(0, Loss.ReplacedAt);

    private StoreBlock? Copy(SalvageView view, StoreBlock block, long recovered)
    {
        if (block.FirstPush > recovered && view.TryLoad(block, _codec)) return block;
        // Cap the end of the lost period. A damaged row can have any time, and a loss far in the future would be
        // reported forever.
        Loss = Loss.Add(block.Oldest, Math.Min(block.Newest, Loss.ReplacedAt + StoreLimits.Hour));
        return null;
    }

    private StoreBlock? Merge(SalvageView view, HeadSegment segment, long recovered)
    {
        var rows = segment.Rows.FindAll(id => StoredPush.GetArrival(id) > recovered);
        using var request = new PooledBytes();
        // Record a loss of unknown extent. A damaged push has its times in the same row as its lines, so they cannot be
        // trusted.
        if (!view.ReadPushes(segment.Tenant, rows, request)) AddUnknownLoss();
        var remaining = new HeadSegment
        {
            Tenant = segment.Tenant, FirstPush = StoredPush.GetArrival(rows[0]), LastPush = segment.LastPush,
            BeganAt = segment.BeganAt, IsReserved = segment.IsReserved,
        };
        return _builder.Build(request, [remaining], long.MinValue);
    }
}
