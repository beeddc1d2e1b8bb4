using Weir.Node.Store.Indexing;
using Weir.Node.Store.Search;
using Weir.Protocol.Batches;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Store;

/// <summary>Searches the store. It reads only the pushes that their summaries cannot answer for.</summary>
internal sealed class StoreSearch(LogStore store, LabelSets labelSets) : ILineStore
{
    public long Oldest => store.Oldest;

    public void Find(LineQuery query, NearestLines lines, CancellationToken cancel)
    {
        var (streams, pushes) = List(query);
        var required = RequiredTexts.Of(query.Filter, streams.Values.Select(stream => stream.Labels));
        var scan = new PushScan(query, labelSets, cancel);
        var wanted = (lines.IsForward ? pushes.OrderBy(one => one.Oldest) : pushes.OrderByDescending(one => one.Newest))
            .TakeWhile(push => lines.Wants(push.Oldest, push.Newest))
            .Where(push => !IsRuledOut(push, query, required, cancel));
        foreach (var (push, request) in store.Decode(wanted, required))
        {
            var origin = new LineOrigin(push.Tenant == StoreRoutes.DefaultTenant ? "" : push.Tenant, push.Id);
            scan.Walk(request.Bytes, origin, lines, null);
        }
    }

    public void Count(LineQuery query, LineCounts counts, CancellationToken cancel)
    {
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
                if (streams.TryGetValue(group.Stream, out var stream))
                    counts.Add(stream.Labels, group.Level, push.Newest, group.Lines);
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
            .Where(push => !IsRuledOut(push, query, required, cancel));
        foreach (var (_, request) in store.Decode(wanted, required)) scan.Walk(request.Bytes, default, null, null);
    }

    private bool IsRuledOut(StoredPush push, LineQuery query, RequiredTexts required, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        return (required.HasWords || query.Filter.Levels != LogFilter.AllLevels)
            && store.Index.Find(push) is { } summary
            && (!required.MayBeIn(summary)
                || (summary.Groups.Length > 0 && !summary.Groups.Any(group => query.Filter.Wants(group.Level))));
    }

    private (Dictionary<long, StreamRow> Streams, List<StoredPush> Pushes) List(LineQuery query)
    {
        var streams = (query.Tenant is null ? store.Tenants : [query.Tenant]).SelectMany(store.Streams)
            .Where(stream => query.Filter.Selects(stream.Labels)).ToDictionary(stream => stream.Id);
        var pushes = streams.Values.GroupBy(stream => stream.Tenant, StringComparer.Ordinal)
            .SelectMany(tenant => store.List(tenant.Key, [.. tenant], query.From, query.To));
        return (streams, [.. pushes]);
    }
}
