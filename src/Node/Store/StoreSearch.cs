using Weir.Node.Store.Search;
using Weir.Protocol.Batches;

namespace Weir.Node.Store;

/// <summary>Searches the store by reading its pushes.</summary>
internal sealed class StoreSearch(LogStore store, LabelSets labelSets) : ILineStore
{
    public long Oldest => store.Oldest;

    public void Find(LineQuery query, NearestLines lines, CancellationToken cancel)
    {
        var scan = new PushScan(query, labelSets, cancel);
        var pushes = List(query);
        foreach (var (tenant, push) in lines.IsForward
            ? pushes.OrderBy(one => one.Push.Oldest) : pushes.OrderByDescending(one => one.Push.Newest))
        {
            if (!lines.Wants(push.Oldest, push.Newest)) return;
            scan.Find(
                store.Read(push.Id), new LineOrigin(tenant == StoreRoutes.DefaultTenant ? "" : tenant, push.Id), lines);
        }
    }

    public void Count(LineQuery query, LineCounts counts, CancellationToken cancel)
    {
        var scan = new PushScan(query, labelSets, cancel);
        foreach (var (_, push) in List(query).OrderByDescending(one => one.Push.Newest))
            scan.Count(store.Read(push.Id), counts);
    }

    private IEnumerable<(string Tenant, PushTimes Push)> List(LineQuery query) =>
        from tenant in query.Tenant is null ? store.Tenants : [query.Tenant]
        let streams = store.Streams(tenant).Where(stream => query.Filter.Selects(stream.Labels)).ToList()
        from push in store.List(tenant, streams, query.From, query.To)
        select (tenant, push);
}
