using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Cluster;

public sealed class NodeRoutesTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_that_starts_in_the_same_millisecond_is_told_from_a_new_connection(bool isCopy)
    {
        var routes = new NodeRoutes(_time);
        var first = StartRun();
        var second = isCopy ? StartRun() : first;
        var link = CreateLink();

        routes.Take(link, first.Sign(new() { State = new() }));
        routes.Take(CreateLink(), second.Sign(new() { State = new() }));
        var arrival = routes.Take(link, first.Sign(new() { State = new() }));

        Assert.Equal(isCopy ? NodeRoutes.Arrival.Twin : NodeRoutes.Arrival.Known, arrival);
        Assert.True(routes.TryRemove(link, Assert.Single(routes.LossesOf(link))));
    }

    private static Link CreateLink() => new(new Caller { Id = "a" }, outboxBytesMax: 1000);

    private NodeLink StartRun() => new(
        new NodeSelf("a", "web", [NodeSelf.Agent], "", _time.GetUtcNow()), wire: null,
        new NodeEvents(new RecordingLog(), new MetricRegistry()), _time);
}
