using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Limits the growth of the host inventory: it removes old ledger totals, and later the records of retired
/// hosts. If a host is gone but its record still says that it is alive, the upkeep also stores when that was first
/// noticed.</summary>
internal sealed class InventoryUpkeep(Decisions decisions, HostInventory inventory, TimeProvider time)
{
    /// <summary>The interval of the upkeep. It gives a restarted writer time to hear from the others and from its hosts
    /// first.</summary>
    private static readonly TimeSpan RunEvery = TimeSpan.FromMinutes(5);

    public async Task RunAsync(CancellationToken cancel)
    {
        while (true)
        {
            await Task.Delay(RunEvery, time, cancel);
            if (inventory.IsLoaded) Run();
        }
    }

    public void Run()
    {
        foreach (var record in decisions.All.Where(IsGoneUnseen))
        {
            // Date the change only 1 ms after the record, so that another writer's news of the host wins.
            var dated = new ClusterDecision(record) { AtMs = record.AtMs + 1 };
            dated.Enrolled.GoneByMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            decisions.Merge(dated);
        }

        inventory.Ledgers.RemoveOld(time.GetUtcNow());
        foreach (var group in decisions.All.Where(HostExpiry.IsRemovable).GroupBy(Decisions.GetGroup))
        {
            var before = decisions.Find(HostExpiry.GetSubject(group.Key));
            var expiry = HostExpiry.Create(group.Key, group, inventory.IsExpired, before);
            if (expiry is not null) decisions.Merge(expiry);
        }
    }

    private bool IsGoneUnseen(ClusterDecision record) => record.Enrolled is { Status: HostStatus.Alive, GoneByMs: 0 }
        && inventory.Describe(record).Status is HostStatus.Missing or HostStatus.Retired;
}
