using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Collections;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store;

/// <summary>Decides which streams one query selects, and reads the parts of the store that have their lines. Not
/// thread-safe.</summary>
internal sealed class PartSelection : IDisposable
{
    /// <summary>The limit on streams for which the filter's decision is cached, about 0.5 MB.</summary>
    private const int DecisionsMax = 17_000;

    private readonly LogStore _store;
    private readonly StoreLoss _loss;
    private readonly string? _tenant;
    private readonly LogFilter _filter;
    private readonly Dictionary<ulong, bool> _isSelected = [];
    private SelectedStreams? _ofStore;
    private List<StorePart> _entered = [];
    private SelectedStreams? _ofEntered;

    /// <param name="tenant">Null for all tenants.</param>
    /// <param name="from">The inclusive start, in ns since the epoch.</param>
    /// <param name="to">The exclusive end.</param>
    public PartSelection(LogStore store, string? tenant, long from, long to, LogFilter filter)
    {
        _store = store;
        _loss = store.Recovery.Loss;
        _tenant = tenant;
        _filter = filter;
        Reader = new PartReader(store.Catalog);
        Parts = store.List(tenant, from, to);
    }

    public PartReader Reader { get; }

    /// <summary>The parts that overlap the period, in their order of arrival.</summary>
    public List<StorePart> Parts { get; }

    /// <summary>The streams that the query selects, at least those in the parts that were last passed to
    /// <see cref="Enter"/>. They normally come from the store's in-memory list of streams. If that list is incomplete
    /// because there are too many streams, they are read from the labels of those parts.</summary>
    public SelectedStreams Streams => _ofEntered ??= SelectStreams();

    private KnownStreams Known => field ??= _store.Catalog.ListStreams();

    /// <summary>Widens a period by the time that an entry can span.</summary>
    public static (long From, long To) AddReach(long from, long to) => (
        Math.Max(from, long.MinValue + EntryWindows.ReachMax) - EntryWindows.ReachMax,
        Math.Min(to, long.MaxValue - EntryWindows.ReachMax) + EntryWindows.ReachMax);

    public static LineOrigin GetOrigin(StorePart part) =>
        new(part.Tenant == StoreRoutes.DefaultTenant ? "" : part.Tenant, part.FirstPush);

    /// <summary>Finds where the newest eighth of a part's time range begins, within the period. Lines are stored oldest
    /// first, so a search for the newest lines would add each line to its result, only to replace it with a later one.
    /// By reading the newest eighth first, the search can reject most other lines by their timestamp.</summary>
    /// <returns>The time at which the newest eighth begins.</returns>
    public static long SplitNewest(StorePart part, long from, long to)
    {
        const int Slices = 8;
        var newest = Math.Min(part.Newest, to - 1);
        return Math.Max(from, newest - (newest / Slices - Math.Max(part.Oldest, from) / Slices));
    }

    public IEnumerable<StorePart> ListNearestFirst(bool isForward) =>
        isForward ? Parts.OrderBy(part => part.Oldest) : Parts.OrderByDescending(part => part.Newest);

    /// <summary>Sets the current parts. Call this before reading parts whose lines can form entries together.</summary>
    public void Enter(List<StorePart> parts)
    {
        _entered = parts;
        _ofEntered = null;
    }

    public bool Has(StreamRow stream)
    {
        if (_isSelected.TryGetValue(stream.Key, out var isSelected)) return isSelected;
        _isSelected.MakeRoom(DecisionsMax);
        return _isSelected[stream.Key] = _filter.Selects(stream.Labels);
    }

    /// <summary>Whether a stream has to be read. The level and the entry of a selected line can depend on a stream that
    /// is not selected itself.</summary>
    public bool Needs(StreamRow stream) => Has(stream) || Streams.Sources.Contains(stream.SourceKey);

    public bool Needs(StorePart part) => Reader.MayHave(part, Needs);

    /// <summary>Makes a part the current one, and checks whether it has a selected stream and the required
    /// words.</summary>
    /// <returns>False if the part cannot have a matching line.</returns>
    public bool TryEnter(StorePart part)
    {
        Enter([part]);
        // Words are checked first if the labels are not cached, because reading labels costs more.
        return _store.Catalog.Labels.Find(part) is null
            ? Reader.MayHave(part, Streams.Required) && Reader.MayHave(part, Has)
            : Reader.MayHave(part, Has) && Reader.MayHave(part, Streams.Required);
    }

    /// <summary>Reads the lines of the current part, after <see cref="TryEnter"/>.</summary>
    /// <returns>A <c>PushRequest</c> that is valid until the next call. Empty if the part lacks a required
    /// text.</returns>
    public ReadOnlySpan<byte> Read(StorePart part, long from, long to)
    {
        var sources = FindSourcesOfPods(part);
        if (sources?.Count == 0) return [];
        var reach = AddReach(from, to);
        var request = Reader.ReadLines(
            part, stream => sources?.Contains(stream.SourceKey) ?? Needs(stream), reach.From, reach.To);
        return Streams.Required.MayBeIn(request) ? request : [];
    }

    /// <summary>Describes the lines that damage may have removed from the result. Call this after all parts were
    /// read.</summary>
    /// <returns>Null if no line of the period can be missing because of damage.</returns>
    public string? DescribeDamage(long from, long to) => _store.Recovery.Loss.Generation != _loss.Generation
        ? "the store has replaced its file during this query" : _loss.Describe(from, to) ?? Reader.DescribeDamage();

    public void ThrowIfDamaged(LineQuery query)
    {
        if (DescribeDamage(query.From, query.To) is { } damage) throw new StoreDamageException(damage);
    }

    public void Dispose() => Reader.Dispose();

    private SelectedStreams SelectStreams()
    {
        if (!Known.IsCompleteFrom(_entered.Min(part => part.Oldest)))
            return new(_filter, () => _entered.SelectMany(part => Reader.ReadLabels(part).Streams).Where(Has));
        return _ofStore ??= new SelectedStreams(
            _filter, () => Known.Rows.Where(stream => (_tenant is null || stream.Tenant == _tenant) && Has(stream)));
    }

    /// <returns>The <see cref="EntrySource"/> keys of the streams that have a wanted pod in the part; null if all
    /// selected streams have to be read.</returns>
    private HashSet<ulong>? FindSourcesOfPods(StorePart part)
    {
        if (!Streams.DependsOnPod || Reader.ReadGroups(part) is not var (streams, groups)) return null;
        var sources = new HashSet<ulong>();
        foreach (var group in groups)
        {
            var stream = streams[group.Stream];
            if (Has(stream) && _filter.SelectsPod(stream.Labels, group.Pod)) sources.Add(stream.SourceKey);
        }

        return sources;
    }
}
