using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;

namespace Weir.Node.Deliver.Store.Parts;

/// <param name="Excess">The bytes by which the store exceeds its budget; 0 or less if it fits.</param>
/// <param name="CanShrink">See <see cref="StoreFile.CanShrink"/>.</param>
internal readonly record struct StoreSpace(long UsedBytes, long FreeBytes, long Excess, bool CanShrink);

/// <summary>Keeps the list of the store's parts (blocks, and segments of recent pushes) in memory and in the store's
/// file. Thread-safe, but only one thread at a time may replace parts.</summary>
/// <remarks>Pushes need the catalog's lock, so it must be held briefly. Most methods therefore read or write only one
/// part, and lines are never decoded under the lock. The list in memory changes only after a transaction has been
/// committed.</remarks>
internal sealed class PartCatalog : IDisposable
{
    private readonly Lock _gate = new();
    private readonly List<StorePart> _parts = []; // in their order of arrival
    private readonly Func<long> _getNow;
    private StreamDirectory _streams;
    private HeadSegments _head;
    private StoreFile? _file;

    /// <summary>Creates a closed catalog. It has no file until <see cref="Load"/> is called.</summary>
    public PartCatalog(string path, LabelSets labelSets, StoreLimits limits, Func<long> getNow)
    {
        _getNow = getNow;
        Path = path;
        LabelSets = labelSets;
        Limits = limits;
        Labels = new LabelCache(labelSets, limits.LabelCacheBytes);
        _streams = new StreamDirectory(limits.StreamsMax);
        _head = new HeadSegments(limits, Insert);
    }

    /// <summary>Raised when there is something to merge, evict or rebuild. Handlers must not block.</summary>
    public event Action? NeedsWork;

    /// <summary>Called after each push, by one thread at a time.</summary>
    public Action? Added { get; set; }

    public string Path { get; }

    public LabelSets LabelSets { get; }

    public LabelCache Labels { get; }

    public StoreLimits Limits { get; }

    public bool IsOpen => _file is not null;

    /// <inheritdoc cref="StoreFile.IsUnwritable"/>
    public bool IsUnwritable => _file?.IsUnwritable == true;

    /// <summary>The size of all parts, in bytes. This and the next three properties are read without the lock, so that
    /// a slow disk does not delay the node's reports.</summary>
    public long Bytes { get; private set; }

    /// <summary>No line from this time on was evicted or has expired, ns since the epoch; 0 if none ever was.</summary>
    public long EvictedUntil { get; private set; }

    public int DamagedParts { get; private set; }

    /// <summary>When this process last found new damage, ns since the epoch.</summary>
    public long DamageFoundAt { get; private set; }

    /// <summary>The id of the last push that was not yet merged into a block when the file was loaded.</summary>
    public long LastLoadedPush { get; private set; }

    public void RequestWork() => NeedsWork?.Invoke();

    /// <summary>Reads the parts of a file, which it then owns. The catalog must be closed.</summary>
    public void Load(StoreFile file)
    {
        lock (_gate)
        {
            _file = file;
            LoadBlocks();
            LoadHead();
        }
    }

    /// <returns>The parts, in their order of arrival.</returns>
    public List<StorePart> List()
    {
        lock (_gate) return [.. _parts];
    }

    public KnownStreams ListStreams()
    {
        lock (_gate) return _streams.List([.. _file?.Pushes.Streams ?? []]);
    }

    /// <returns>The labels of the part that now holds the lines. If they are damaged, they are empty, and the part is
    /// marked as damaged.</returns>
    public PartLabels ReadLabels(StorePart listed)
    {
        if (Labels.Find(listed) is { } cached) return cached;
        using var stored = new PooledBytes();
        StorePart? part;
        lock (_gate)
        {
            part = Resolve(listed);
            if (part is null) return PartLabels.CreateEmpty(listed);
            if (part is HeadSegment segment)
                return PartLabels.Create(segment, [.. segment.Streams ??= GetFile().Pushes.ListStreams(segment.Rows)]);
            CopySection((StoreBlock)part, Section.Labels, stored);
        }

        var labels = Labels.Parse((StoreBlock)part, new SectionReader(stored.Span).ReadBytes());
        if (labels is null) MarkDamaged(part);
        else Labels.Add(labels);
        return labels ?? PartLabels.CreateEmpty(part);
    }

    public StoreSpace Measure()
    {
        lock (_gate)
        {
            if (_file is not { } file) return new StoreSpace(0, 0, -Limits.UsedBytesMax, CanShrink: true);
            // A file without auto_vacuum cannot shrink until it is converted. Until then, compare only the size of its
            // parts with the limit, not the pages in use, so that the conversion evicts no lines.
            var excess = file.CanShrink ? file.UsedBytes - Limits.UsedBytesMax : Bytes - Limits.BytesMax;
            return new StoreSpace(file.UsedBytes, file.FreeBytes, excess, file.CanShrink);
        }
    }

    /// <returns>The id of the push.</returns>
    public long Add(string tenant, DecodedPush push)
    {
        lock (_gate)
        {
            var file = GetFile();
            var streams = new List<StreamRow>();
            StoredPush stored = default;
            file.Change(() => stored = file.Pushes.Insert(tenant, push, streams));
            var sealedBefore = _head.SealedCount;
            _head.Add(stored).Streams?.UnionWith(streams);
            Bytes += stored.Bytes;
            if (_head.SealedCount > sealedBefore || Measure().Excess > 0) RequestWork();
            Added?.Invoke();
            return stored.Id;
        }
    }

    /// <summary>Copies a segment's pushes that overlap the period, or a block's labels and lines.</summary>
    /// <returns>The part that now has the lines; null if they are gone.</returns>
    public StorePart? CopyLines(StorePart listed, long from, long to, PooledBytes stored, out long lastPush)
    {
        lock (_gate)
        {
            var part = Resolve(listed);
            lastPush = part?.LastPush ?? 0;
            if (part is HeadSegment segment) GetFile().Pushes.CopyBodies(part.Tenant, segment.Rows, from, to, stored);
            if (part is not StoreBlock block) return part;
            CopySection(block, Section.Labels, stored);
            CopySection(block, Section.Lines, stored);
            return block;
        }
    }

    /// <returns>The block that the summary describes; null if there is no summary.</returns>
    public StoreBlock? CopySummary(StorePart listed, Section section, PooledBytes stored)
    {
        lock (_gate)
        {
            if (Resolve(listed) is not StoreBlock { HasSummary: true } block) return null;
            CopySection(block, section, stored);
            return block;
        }
    }

    public void MarkDamaged(StorePart part)
    {
        lock (_gate)
        {
            if (!part.HasLostLines && !part.IsRemoved) DamagedParts++;
            if (!part.HasLostLines) DamageFoundAt = _getNow();
            part.HasLostLines = true;
            if (part is StoreBlock block) block.IsUnreadable = true;
        }
    }

    public void DiscardSummary(StoreBlock block)
    {
        lock (_gate)
        {
            block.HasSummary = false;
            RequestWork();
        }
    }

    /// <summary>Closes a segment to new pushes. Call this before reading a part's lines to replace it.</summary>
    public void Seal(StorePart part)
    {
        lock (_gate)
            if (part is HeadSegment segment) _head.Seal(segment);
    }

    public void MarkUnmergeable(HeadSegment segment)
    {
        lock (_gate) segment.State = SegmentState.Unmergeable;
    }

    public void MoveToReserve(StoreBlock block)
    {
        var labels = ReadLabels(block);
        lock (_gate)
        {
            var file = GetFile();
            file.Change(() => file.Blocks.MarkReserved(block));
            block.IsReserved = true;
            _streams.MoveToReserve(labels);
        }
    }

    /// <summary>Replaces a part in one transaction.</summary>
    /// <param name="successor">The block with the remaining lines; null if none remain.</param>
    /// <param name="evictedUntil">See <see cref="EvictedUntil"/>.</param>
    public void Replace(StorePart part, StoreBlock? successor, long evictedUntil = 0)
    {
        var removed = part is StoreBlock ? ReadLabels(part) : PartLabels.CreateEmpty(part);
        var added = ParseLabels(successor);
        lock (_gate)
        {
            Seal(part);
            Exchange([part], successor, Math.Max(evictedUntil, EvictedUntil));
            _streams.Exchange([removed], added);
            part.Successor = successor;
        }

        Labels.Remove(part);
    }

    /// <summary>Replaces small blocks by one that has all their lines.</summary>
    public void Join(StoreBlock[] blocks, StoreBlock? joined)
    {
        var removed = Array.ConvertAll(blocks, ReadLabels);
        var added = ParseLabels(joined);
        lock (_gate)
        {
            var table = GetFile().Blocks;
            var sections = Array.ConvertAll(
                blocks, block => Array.ConvertAll(Enum.GetValues<Section>(), name => table.ReadSection(block, name)));
            Exchange(blocks, joined, EvictedUntil);
            _streams.Exchange(removed, added);
            for (var i = 0; i < blocks.Length; i++) blocks[i].Sections = sections[i];
        }

        foreach (var block in blocks) Labels.Remove(block);
    }

    /// <summary>Adds a block from a damaged file, in one transaction with the progress of the recovery.</summary>
    public void Restore(StoreBlock? block, StoreLoss loss, long evictedUntil)
    {
        var labels = ParseLabels(block);
        lock (_gate)
        {
            var file = GetFile();
            evictedUntil = Math.Max(evictedUntil, EvictedUntil);
            file.Change(() =>
            {
                if (block is not null) file.Blocks.Insert(block);
                file.Blocks.WriteLoss(loss);
                file.Blocks.WriteEvictedUntil(evictedUntil);
            });
            EvictedUntil = evictedUntil;
            if (block is null) return;
            Insert(block);
            Register(block);
            _streams.Exchange([], labels);
        }
    }

    /// <summary>Runs an action on the file under the lock. The action must not change any part.</summary>
    public void UseFile(Action<StoreFile> use)
    {
        lock (_gate) use(GetFile());
    }

    /// <summary>Replaces the file with a copy, while the lock prevents changes.</summary>
    /// <param name="complete">Brings the copy up to date.</param>
    /// <param name="rename">Called while the file is closed.</param>
    public void SwapFile(Action complete, Action rename)
    {
        lock (_gate)
        {
            complete();
            var file = GetFile();
            file.Checkpoint();
            _file = null;
            file.Dispose();
            rename();
            _file = new StoreFile(Path, LabelSets, Limits);
        }
    }

    /// <summary>Closes the file and forgets its parts. <see cref="Load"/> can follow.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _file?.Dispose();
            _file = null;
            while (_parts.Count > 0) Forget(_parts[0]);
            _head = new HeadSegments(Limits, Insert);
            _streams = new StreamDirectory(Limits.StreamsMax);
            Labels.Clear();
        }
    }

    private static StorePart? Resolve(StorePart? part)
    {
        while (part is { IsRemoved: true } and not StoreBlock { Sections: not null }) part = part.Successor;
        return part;
    }

    private StoreFile GetFile() => _file ?? throw new StoreClosedException();

    private PartLabels? ParseLabels(StoreBlock? built) =>
        built is null ? null : Labels.Parse(built, built.Sections![(int)Section.Labels]);

    private void CopySection(StoreBlock block, Section section, PooledBytes stored)
    {
        if (block.Sections is null) GetFile().Blocks.CopySection(block, section, stored);
        else stored.WriteBytes(block.Sections[(int)section]);
    }

    private void Exchange(IReadOnlyList<StorePart> removed, StoreBlock? added, long evictedUntil)
    {
        GetFile().Exchange(removed, added, evictedUntil);
        EvictedUntil = evictedUntil;
        if (added is not null)
        {
            _parts.Insert(_parts.IndexOf(removed[0]), added);
            Register(added);
        }

        foreach (var part in removed) Forget(part);
    }

    private void Insert(StorePart part) =>
        _parts.Insert(_parts.FindLastIndex(other => other.FirstPush <= part.FirstPush) + 1, part);

    private void Register(StoreBlock block)
    {
        block.Sections = null;
        Bytes += block.Bytes;
        if (block.HasLostLines) DamagedParts++;
    }

    private void Forget(StorePart part)
    {
        part.IsRemoved = true;
        _parts.Remove(part);
        Bytes -= part.Bytes;
        if (part.HasLostLines) DamagedParts--;
    }

    private void LoadBlocks()
    {
        var table = GetFile().Blocks;
        EvictedUntil = table.ReadEvictedUntil();
        foreach (var block in table.List())
        {
            _parts.Add(block);
            Register(block);
        }

        // Add the newest blocks first, so that their streams stay in memory if there are too many.
        for (var i = _parts.Count - 1; i >= 0; i--) _streams.Add(ReadLabels(_parts[i]));
    }

    private void LoadHead()
    {
        var hasBlocks = _parts.Count > 0;
        var pushes = GetFile().Pushes;
        foreach (var push in pushes.List())
        {
            LastLoadedPush = _head.Add(push).LastPush;
            Bytes += push.Bytes;
        }

        foreach (var part in _parts.Where(part => part.IsReserved)) Seal(part);
        var headShare = hasBlocks ? 0 : (double)Bytes / Limits.BytesMax;
        EvictedUntil = Math.Max(EvictedUntil, pushes.InferEvictedUntil(headShare));
    }
}
