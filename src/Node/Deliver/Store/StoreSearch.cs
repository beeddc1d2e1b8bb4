using Weir.Node.Deliver.Store.Indexing;
using Weir.Node.Deliver.Store.Parts;
using Weir.Node.Deliver.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Deliver.Store;

/// <summary>Searches the store. It decodes a part only if the part's summary cannot answer the query.</summary>
internal sealed class StoreSearch(LogStore store, LabelSets labelSets) : ILineStore
{
    public long Oldest => store.FindOldest(null, includesReserve: false);

    public bool IsEmpty => store.IsEmpty;

    public long FindOldest(string? tenant) => store.FindOldest(tenant, includesReserve: true);

    public bool HadLines(long from, long keptFrom) =>
        store.Catalog.EvictedUntil > from || store.List(null, from, keptFrom).Count > 0;

    public StoreHistory? FindHistory(LineQuery query)
    {
        var from = store.Catalog.EvictedUntil;
        if (from == 0 || WithoutExpired(query).From >= from) return null;
        var reserved = FindReservedStarts(query);
        var services = new List<ServiceReach>();
        var known = store.Catalog.ListStreams();
        var selected = reserved.Count == 0 ? [] : known.Rows.Where(
            stream => (query.Tenant is null || stream.Tenant == query.Tenant) && query.Filter.Selects(stream.Labels));
        foreach (var streams in selected.GroupBy(stream => stream.ServiceKey))
        {
            long[] starts = [.. streams.Select(stream => reserved.GetValueOrDefault(stream, long.MaxValue))];
            if (starts.Min() >= from) continue;
            var tenant = streams.Key.Tenant == StoreRoutes.DefaultTenant ? "" : streams.Key.Tenant;
            var isPartial = starts.Contains(long.MaxValue) || !known.IsCompleteFrom(from);
            services.Add(new ServiceReach(tenant, streams.Key.Name, starts.Min(), isPartial));
        }

        return new StoreHistory(
            from, [.. services.OrderBy(one => one.Service, StringComparer.Ordinal).Take(StoreHistory.ServicesMax)])
        {
            HasRoom = -store.Catalog.Measure().Excess > store.Catalog.Limits.BytesMax / 8,
        };
    }

    public Dictionary<long, long> ListReserved(LineQuery query)
    {
        var starts = new Dictionary<long, long>();
        foreach (var (stream, from) in FindReservedStarts(query)) starts[(long)stream.Labels.Hash] = from;
        return starts;
    }

    public void Find(LineQuery query, NearestLines lines, CancellationToken cancel)
    {
        query = WithoutExpired(query);
        if (query.FindsErrorKind)
        {
            using var errors = new StoredErrors(store, query, error => lines.Add(error.ToFoundLine()), cancel);
            errors.Read(lines);
        }
        else if (query.Neighbours is not null) FindNeighbours(query, query.Neighbours, lines, cancel);
        else FindMatches(query, lines, cancel);
    }

    public void Count(LineQuery query, LineCounts counts, CancellationToken cancel)
    {
        if (query.FindsErrorKind)
        {
            VisitErrors(query with { ErrorDetail = ErrorDetail.Times }, error => error.AddTo(counts), cancel);
            return;
        }

        query = WithoutExpired(query);
        using var selection = Select(query);
        var scan = new PushScan(query, labelSets, cancel);
        foreach (var part in ListCandidates(query, selection, null, cancel))
        {
            if (selection.Streams.IsDecidedByLevelAndPod && TryCount(part, query, selection, counts)) continue;
            scan.Walk(selection.Read(part, query.From, query.To), default, null, counts);
        }

        selection.ThrowIfDamaged(query);
    }

    public void Visit(LineQuery query, LineVisitor visit, CancellationToken cancel)
    {
        query = WithoutExpired(query);
        using var selection = Select(query);
        selection.Parts.RemoveAll(part => part.IsReserved);
        var scan = new PushScan(query, labelSets, cancel) { Visit = visit };
        foreach (var part in ListCandidates(query, selection, null, cancel))
            scan.Walk(selection.Read(part, query.From, query.To), default, null, null);
        selection.ThrowIfDamaged(query);
    }

    public void VisitErrors(LineQuery query, Action<ErrorEntry> visit, CancellationToken cancel)
    {
        using var errors = new StoredErrors(store, WithoutExpired(query), visit, cancel);
        errors.Read(null);
    }

    /// <param name="lines">Decides the direction and when to stop; null lists all, from the newest.</param>
    private static IEnumerable<StorePart> ListCandidates(
        LineQuery query, PartSelection selection, NearestLines? lines, CancellationToken cancel)
    {
        var isForward = lines?.IsForward == true;
        var filtersLevels = query.Filter.Levels != LogFilter.AllLevels && !query.UsesEntryLevels;
        foreach (var part in selection.ListNearestFirst(isForward))
        {
            if (lines?.Wants(part.Oldest, part.Newest) == false) yield break;
            query.Progress?.Reach(part.Oldest, part.Newest, isForward);
            cancel.ThrowIfCancellationRequested();
            if (!selection.TryEnter(part)) continue;
            if (!filtersLevels || FindGroups(part, query, selection)?.Groups.Count != 0) yield return part;
        }
    }

    /// <returns>The summary's groups of lines that can match the query; null if the part has no summary.</returns>
    private static (StreamRow[] Streams, List<LineGroup> Groups)? FindGroups(
        StorePart part, LineQuery query, PartSelection selection)
    {
        if (selection.Reader.ReadGroups(part) is not var (streams, groups)) return null;
        var isSelected = Array.ConvertAll(streams, selection.Has);
        var dependsOnPod = selection.Streams.DependsOnPod;
        groups.RemoveAll(group => !isSelected[group.Stream] || !query.Filter.Wants(group.Level)
            || !query.Overlaps(group.Oldest, group.Newest)
            || (dependsOnPod && !query.Filter.SelectsPod(streams[group.Stream].Labels, group.Pod)));
        return (streams, groups);
    }

    /// <returns>False if the lines have to be read: the part has no summary, or one of the summary's groups of lines
    /// crosses the edge of a bucket or of the query's period.</returns>
    private static bool TryCount(StorePart part, LineQuery query, PartSelection selection, LineCounts counts)
    {
        if (FindGroups(part, query, selection) is not var (streams, groups)) return false;
        foreach (var group in groups)
        {
            if (group.Oldest < query.From || group.Newest >= query.To) return false;
            if (counts.BucketOf(group.Oldest) != counts.BucketOf(group.Newest)) return false;
        }

        foreach (var group in groups)
        {
            counts.Add(streams[group.Stream].Labels, group.Level, group.Newest, group.Lines, group.Pod);
            counts.TraceLines[counts.BucketOf(group.Newest)] += group.TraceLines;
        }

        return true;
    }

    private void FindMatches(LineQuery query, NearestLines lines, CancellationToken cancel)
    {
        using var selection = Select(query);
        var scan = new PushScan(query, labelSets, cancel);
        foreach (var part in ListCandidates(query, selection, lines, cancel))
        {
            var request = selection.Read(part, query.From, query.To);
            var origin = PartSelection.GetOrigin(part);
            if (lines.IsForward) scan.Walk(request, origin, lines, null);
            else scan.FindNewest(request, origin, lines, PartSelection.SplitNewest(part, query.From, query.To));
        }

        selection.ThrowIfDamaged(query);
    }

    /// <summary>Finds the lines around the given ones. The parts that hold those lines are read first, which narrows
    /// the windows, so that most other parts can be skipped.</summary>
    private void FindNeighbours(LineQuery query, Neighbours neighbours, NearestLines lines, CancellationToken cancel)
    {
        var scan = new PushScan(query, labelSets, cancel) { KeptFrom = store.GetKeptFrom() };
        using var reader = new PartReader(store.Catalog);
        string? loss = null;
        foreach (var sources in neighbours.Sources.GroupBy(source => source.Tenant, StringComparer.Ordinal))
        {
            var from = sources.Min(source => source.Windows.From);
            var to = sources.Max(source => source.Windows.To);
            loss ??= store.Recovery.Loss.Describe(Math.Max(from, scan.KeptFrom), to);
            var parts = store.List(sources.Key.Length > 0 ? sources.Key : StoreRoutes.DefaultTenant, from, to)
                .OrderBy(part => sources.Min(source => source.Windows.GetDistance(part.Oldest, part.Newest)))
                .ThenBy(part => lines.IsForward ? part.Oldest : -part.Newest);
            foreach (var part in parts.Where(part => lines.Wants(part.Oldest, part.Newest)))
            {
                var keys = sources.Where(source => source.Windows.Overlaps(part.Oldest, part.Newest))
                    .Select(source => source.StreamKey).ToHashSet();
                bool IsNear(StreamRow stream) => keys.Contains(stream.SourceKey);
                if (keys.Count == 0 || !reader.MayHave(part, IsNear)) continue;
                scan.Walk(reader.ReadLines(part, IsNear, from, to), PartSelection.GetOrigin(part), lines, null);
            }
        }

        if ((loss ?? reader.DescribeDamage()) is { } damage) throw new StoreDamageException(damage);
    }

    private Dictionary<StreamRow, long> FindReservedStarts(LineQuery query)
    {
        var keptFrom = store.GetKeptFrom();
        var starts = new Dictionary<StreamRow, long>();
        foreach (var stream in store.Catalog.ListStreams().OfBlocks)
        {
            var reserved = stream.Reserved;
            if (reserved is null || reserved.Newest < keptFrom) continue;
            if (query.Tenant is null || stream.Row.Tenant == query.Tenant)
                starts[stream.Row] = Math.Max(keptFrom, reserved.From);
        }

        // Add the streams of reserved pushes that have not been merged into blocks yet.
        var segments = store.List(query.Tenant, keptFrom, long.MaxValue).OfType<HeadSegment>();
        foreach (var segment in segments.Where(segment => segment.IsReserved))
        {
            foreach (var stream in store.Catalog.ReadLabels(segment).Streams)
                starts.TryAdd(stream, Math.Max(keptFrom, segment.Oldest));
        }

        return starts;
    }

    private LineQuery WithoutExpired(LineQuery query) =>
        query with { From = Math.Max(query.From, store.GetKeptFrom()) };

    private PartSelection Select(LineQuery query) => new(store, query.Tenant, query.From, query.To, query.Filter);
}
