using Weir.Node.Deliver.Store.Parts;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Deliver.Store;

/// <summary>Remembers that the store has evicted lines that were less than an hour old. One thread writes, and any
/// thread may read.</summary>
internal sealed class ShortHistory
{
    private const long Hour = 3600 * UnixNanoseconds.PerSecond;

    private volatile Eviction? _last;

    /// <param name="newest">The newest timestamp of the evicted lines. Like <paramref name="now"/>, it is in ns since
    /// the epoch.</param>
    public void NoteEviction(StoredService service, long newest, StoredService heaviest, long now)
    {
        if (newest <= now - Hour) return;
        // If the last recorded eviction hit a service other than the heaviest one and is still recent, keep that
        // record. It is more important to report than the heaviest service losing its own lines.
        var last = _last;
        if (last is { IsOwn: false } && last.Until > now - Hour && service == heaviest) return;
        _last = new Eviction(service, heaviest, Math.Min(newest, now));
    }

    public Fault? FindNote(DateTimeOffset now)
    {
        var last = _last;
        if (last is null) return null;
        var history = UnixNanoseconds.Of(now) - last.Until;
        return history >= Hour ? null : NodeFaults.StoreHistoryShort.Create(Describe(last.Service))
            .With("history", Math.Max(1, history / UnixNanoseconds.PerSecond))
            .With("heaviest", Describe(last.Heaviest));
    }

    private static string Describe(StoredService service) =>
        service.Tenant == StoreRoutes.DefaultTenant ? service.Name : $"{service.Name} (tenant {service.Tenant})";

    private sealed record Eviction(StoredService Service, StoredService Heaviest, long Until)
    {
        public bool IsOwn => Service == Heaviest;
    }
}
