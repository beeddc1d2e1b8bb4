using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Tailing;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster;

public sealed class TenantTailTests
{
    [Fact]
    public async Task Lines_and_counts_of_other_tenants_from_an_older_node_are_removed()
    {
        var feed = new TailFeed(1, "{}", 0) { Tenants = new HashSet<string> { "own" } };
        TailLine own = new() { Tenant = "own" }, other = new() { Tenant = "other" };

        feed.Offer("old", new TailLines { Lost = 5, Lines = { other } }, 1);
        feed.Offer("old", new TailLines { Lost = 5, Lines = { other, own } }, 1);
        feed.Offer("new", new TailLines { Lost = 7, IsLimitedToTenants = true }, 1);

        var first = await feed.TakeAsync(TimeSpan.Zero, new ManualTime(), CancellationToken.None);
        Assert.Equal((own, 0L), (Assert.Single(first!.Lines), first.Lost));
        Assert.Equal(7, (await feed.TakeAsync(TimeSpan.Zero, new ManualTime(), CancellationToken.None))!.Lost);
    }
}
