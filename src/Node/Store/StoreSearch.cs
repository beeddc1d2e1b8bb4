using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Store;

/// <summary>Searches the store. It reads only the pushes that their summaries cannot answer for.</summary>
internal sealed class StoreSearch(LogStore store, LabelSets labelSets) : ILineStore
{
    public long Oldest => store.FindOldest(includesReserve: false);

    public bool IsEmpty => store.IsEmpty;

    public long FindOldest(string? tenant) => tenant is null ? store.FindOldest(includesReserve: true)
        : store.List(tenant, store.Streams(tenant), 0, long.MaxValue)
            .Select(push => push.Oldest).DefaultIfEmpty(long.MaxValue).Min();

    public StoreHistory? FindHistory(LineQuery query)
    {
        if (store.FindEvictedUntil() is not { } from || query.From >= from) return null;
        var services = new List<ServiceHistory>();
        foreach (var streams in SelectStreams(query).GroupBy(stream => stream.ServiceKey, StringComparer.Ordinal))
        {
            long[] starts = [.. streams.Select(stream => store.FindReservedFrom(stream) ?? long.MaxValue)];
            if (starts.Min() >= from) continue;
            var first = streams.First();
            var tenant = first.Tenant == StoreRoutes.DefaultTenant ? "" : first.Tenant;
            services.Add(new ServiceHistory(tenant, first.Service, starts.Min(), starts.Contains(long.MaxValue)));
        }

        return new StoreHistory(
            from, [.. services.OrderBy(one => one.Service, StringComparer.Ordinal).Take(StoreHistory.ServicesMax)]);
    }

    public Dictionary<long, long> ListReserved(LineQuery query)
    {
        var starts = new Dictionary<long, long>();
        foreach (var stream in SelectStreams(query))
            if (store.FindReservedFrom(stream) is { } from) starts[(long)stream.Labels.Hash] = from;
        return starts;
    }

    public void Find(LineQuery query, NearestLines lines, CancellationToken cancel)
    {
        if (query.FindsErrorKind)
        {
            new StoredErrors(store, labelSets, query, cancel).Read(error => lines.Add(error.ToFoundLine()), lines);
            return;
        }

        var (wanted, required) = query.Neighbours is { } neighbours
            ? (ListNear(neighbours, lines), RequiredTexts.Of(null)) : ListMatching(query, lines, cancel);
        var scan = new PushScan(query, labelSets, cancel);
        foreach (var (push, request) in store.Decode(wanted, required))
        {
            var origin = new LineOrigin(push.Tenant == StoreRoutes.DefaultTenant ? "" : push.Tenant, push.Id);
            scan.Walk(request.Bytes, origin, lines, null);
        }
    }

    public void Count(LineQuery query, LineCounts counts, CancellationToken cancel)
    {
        if (query.FindsErrorKind)
        {
            VisitErrors(query, error => error.AddTo(counts), cancel);
            return;
        }

        var (streams, pushes) = List(query);
        var required = RequiredTexts.Of(query.Filter, streams.Values.Select(stream => stream.Labels));
        var isByLevel = streams.Values.All(stream => query.Filter.IsDecidedByLevel(stream.Labels));
        var scan = new PushScan(query, labelSets, cancel);
        var wanted = pushes.OrderByDescending(one => one.Newest)
            .Where(push => !(isByLevel && TryCount(push)) && !IsRuledOut(push, query, required, cancel));
        foreach (var (_, request) in store.Decode(wanted, required)) scan.Walk(request.Bytes, default, null, counts);

        bool TryCount(StoredPush push)
        {
            cancel.ThrowIfCancellationRequested();
            if (push.Oldest < query.From || push.Newest >= query.To
                || counts.BucketOf(push.Oldest) != counts.BucketOf(push.Newest)
                || store.Index.Find(push) is not { Groups: [_, ..] groups }) return false;
            foreach (var group in groups.Where(one => query.Filter.Wants(one.Level)))
            {
                if (!streams.TryGetValue(group.Stream, out var stream)) continue;
                counts.Add(stream.Labels, group.Level, push.Newest, group.Lines);
                counts.TraceLines[counts.BucketOf(push.Newest)] += group.TraceLines;
            }

            return true;
        }
    }

    public void Visit(LineQuery query, LineVisitor visit, CancellationToken cancel)
    {
        var (streams, pushes) = List(query);
        var required = RequiredTexts.Of(query.Filter, streams.Values.Select(stream => stream.Labels));
        var scan = new PushScan(query, labelSets, cancel) { Visit = visit };
        var wanted = pushes.OrderByDescending(one => one.Newest)
            .Where(push => push.Id > 0 && !IsRuledOut(push, query, required, cancel));
        foreach (var (_, request) in store.Decode(wanted, required)) scan.Walk(request.Bytes, default, null, null);
    }

    public void VisitErrors(LineQuery query, Action<ErrorEntry> visit, CancellationToken cancel) =>
        new StoredErrors(store, labelSets, query, cancel).Read(visit, null);

    private (IEnumerable<StoredPush> Pushes, RequiredTexts Required) ListMatching(
        LineQuery query, NearestLines lines, CancellationToken cancel)
    {
        var (streams, pushes) = List(query);
        var required = RequiredTexts.Of(query.Filter, streams.Values.Select(stream => stream.Labels));
        var wanted = (lines.IsForward ? pushes.OrderBy(one => one.Oldest) : pushes.OrderByDescending(one => one.Newest))
            .TakeWhile(push => lines.Wants(push.Oldest, push.Newest))
            .Where(push => !IsRuledOut(push, query, required, cancel));
        return (wanted, required);
    }

    /// <summary>The pushes that hold the given lines come first. They narrow the windows, which spares most others.
    /// </summary>
    private IEnumerable<StoredPush> ListNear(Neighbours neighbours, NearestLines lines)
    {
        var near = new List<(StoredPush Push, EntryWindows Windows)>();
        foreach (var ofTenant in neighbours.Sources.GroupBy(source => source.Tenant, StringComparer.Ordinal))
        {
            var tenant = ofTenant.Key.Length > 0 ? ofTenant.Key : StoreRoutes.DefaultTenant;
            var streams = store.Streams(tenant).ToLookup(stream => EntrySource.GetKey(stream.Labels));
            foreach (var (_, key, windows, _) in ofTenant)
            {
                near.AddRange(store.List(tenant, [.. streams[key]], windows.From, windows.To)
                    .Where(push => windows.Overlaps(push.Oldest, push.Newest)).Select(push => (push, windows)));
            }
        }

        return near.GroupBy(one => one.Push, one => one.Windows)
            .OrderBy(push => push.Min(windows => windows.GetDistance(push.Key.Oldest, push.Key.Newest)))
            .ThenBy(push => lines.IsForward ? push.Key.Oldest : -push.Key.Newest)
            .Where(push => lines.Wants(push.Key.Oldest, push.Key.Newest)
                && push.Any(windows => windows.Overlaps(push.Key.Oldest, push.Key.Newest)))
            .Select(push => push.Key);
    }

    private bool IsRuledOut(StoredPush push, LineQuery query, RequiredTexts required, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        return (required.HasWords || query.Filter.Levels != LogFilter.AllLevels)
            && store.Index.Find(push) is { } summary
            && (!required.MayBeIn(summary)
                || (summary.Groups.Length > 0 && !query.UsesEntryLevels
                    && !summary.Groups.Any(group => query.Filter.Wants(group.Level))));
    }

    private IEnumerable<StreamRow> SelectStreams(LineQuery query) =>
        (query.Tenant is null ? store.Tenants : [query.Tenant]).SelectMany(store.Streams)
            .Where(stream => query.Filter.Selects(stream.Labels));

    private (Dictionary<long, StreamRow> Streams, List<StoredPush> Pushes) List(LineQuery query)
    {
        var streams = SelectStreams(query).ToDictionary(stream => stream.Id);
        var pushes = streams.Values.GroupBy(stream => stream.Tenant, StringComparer.Ordinal)
            .SelectMany(tenant => store.List(tenant.Key, [.. tenant], query.From, query.To));
        return (streams, [.. pushes]);
    }
}
