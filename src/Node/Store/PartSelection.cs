using Weir.Node.Store.Indexing;
using Weir.Node.Store.Parts;
using Weir.Node.Store.Search;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Store;

/// <summary>The streams that one query selects, and its access to their parts. Not thread-safe.</summary>
internal sealed class PartSelection : IDisposable
{
    private readonly LogStore _store;
    private readonly Func<StreamRow, bool> _selects;
    private readonly Dictionary<StreamRow, bool> _isSelected = [];
    private readonly HashSet<ulong> _sources;
    private readonly StoreLoss _loss;

    /// <param name="tenant">Null: all.</param>
    /// <param name="from">Inclusive, ns since the epoch.</param>
    /// <param name="to">Exclusive.</param>
    public PartSelection(LogStore store, string? tenant, long from, long to, Func<StreamRow, bool> selects)
    {
        _store = store;
        _selects = selects;
        _loss = store.Recovery.Loss;
        Reader = new PartReader(store.Catalog);
        Parts = store.List(tenant, from, to);
        Streams =
        [
            .. store.Catalog.ListStreams().Where(stream => (tenant is null || stream.Tenant == tenant) && Has(stream)),
        ];
        _sources = [.. Streams.Select(stream => stream.SourceKey)];
    }

    public PartReader Reader { get; }

    /// <summary>Those of the period, in their order of arrival.</summary>
    public List<StorePart> Parts { get; }

    /// <summary>Of all times.</summary>
    public List<StreamRow> Streams { get; }

    /// <summary>Set if the filter tells the lines of some streams apart by the pod in their metadata.</summary>
    public LogFilter? PodFilter { get; set; }

    /// <summary>Widens a period by the time that an entry can span.</summary>
    public static (long From, long To) AddReach(long from, long to) => (
        Math.Max(from, long.MinValue + EntryWindows.ReachMax) - EntryWindows.ReachMax,
        Math.Min(to, long.MaxValue - EntryWindows.ReachMax) + EntryWindows.ReachMax);

    public static LineOrigin GetOrigin(StorePart part) =>
        new(part.Tenant == StoreRoutes.DefaultTenant ? "" : part.Tenant, part.FirstPush);

    /// <summary>Lines lie oldest first, so a search for the newest would keep each of them for a moment. It reads the
    /// end of a part first, and then rejects most others by their time.</summary>
    /// <returns>The time at which that end begins.</returns>
    public static long SplitNewest(StorePart part, long from, long to)
    {
        const int Slices = 8;
        var newest = Math.Min(part.Newest, to - 1);
        return Math.Max(from, newest - (newest / Slices - Math.Max(part.Oldest, from) / Slices));
    }

    public IEnumerable<StorePart> ListNearestFirst(bool isForward) =>
        isForward ? Parts.OrderBy(part => part.Oldest) : Parts.OrderByDescending(part => part.Newest);

    public bool Has(StreamRow stream)
    {
        if (!_isSelected.TryGetValue(stream, out var isSelected)) _isSelected[stream] = isSelected = _selects(stream);
        return isSelected;
    }

    /// <summary>The level and the entry of a line can depend on a stream that is not selected itself.</summary>
    public bool Needs(StreamRow stream) => _sources.Contains(stream.SourceKey) || Has(stream);

    public bool Needs(StorePart part) => part.HasLostLines || _store.Catalog.ListStreams(part).Any(Needs);

    /// <returns>Valid until the next call. Empty if the part lacks a required text.</returns>
    public ReadOnlySpan<byte> Read(StorePart part, long from, long to, RequiredTexts required)
    {
        if (!Reader.MayHave(part, required)) return [];
        var sources = FindSourcesOfPods(part);
        if (sources?.Count == 0) return [];
        var reach = AddReach(from, to);
        var request = Reader.ReadLines(
            part, stream => sources?.Contains(stream.SourceKey) ?? Needs(stream), reach.From, reach.To);
        return required.MayBeIn(request) ? request : [];
    }

    /// <summary>Call it after all parts were read.</summary>
    /// <returns>Null if no line of the period can be missing because of damage.</returns>
    public string? DescribeDamage(long from, long to) => _store.Recovery.Loss.Generation != _loss.Generation
        ? "the store has replaced its file during this query" : _loss.Describe(from, to) ?? Reader.DescribeDamage();

    public void ThrowIfDamaged(LineQuery query)
    {
        if (DescribeDamage(query.From, query.To) is { } damage) throw new StoreDamageException(damage);
    }

    public void Dispose() => Reader.Dispose();

    /// <returns>The sources that have a wanted pod in the part; null if all selected ones have to be read.</returns>
    private HashSet<ulong>? FindSourcesOfPods(StorePart part)
    {
        if (PodFilter is null || Reader.ReadGroups(part) is not var (block, groups)) return null;
        var sources = new HashSet<ulong>();
        foreach (var group in groups)
        {
            var stream = block.Streams[group.Stream];
            if (Has(stream) && PodFilter.SelectsPod(stream.Labels, group.Pod)) sources.Add(stream.SourceKey);
        }

        return sources;
    }
}
