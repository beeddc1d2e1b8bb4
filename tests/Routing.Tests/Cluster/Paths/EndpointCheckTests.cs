using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Tests.Cluster.Paths;

/// <summary>Two writers deliver for the tenant shop. The tests vary what they know of the tenant ads.</summary>
public sealed class EndpointCheckTests
{
    /// <param name="a">What the first writer does with ads: it lists, holds, skips or sends it, or is denied.</param>
    /// <param name="backlog">Of a host's lane for ads; null without one.</param>
    [Theory]
    [InlineData("lists", "lists", null, "")]
    [InlineData("lists", "sends", null, "")]
    [InlineData("lists", "holds", null, "a")]
    [InlineData("lists", "skips", null, "a")]
    [InlineData("lists", "denied", null, "a")]
    [InlineData("sends", "holds", 0, "a")]
    [InlineData("sends", "denied", 0, "a")]
    [InlineData("denied", "denied", 1, "ab")]
    [InlineData("denied", "denied", 0, "")]
    [InlineData("holds", "holds", 0, "")]
    public async Task A_tenant_counts_while_any_writer_delivers_it_or_it_has_a_backlog(
        string a, string b, int? backlog, string critical)
    {
        var fleet = new NodeState();
        var lane = new Protocol.Cluster.LaneState
        {
            Destination = DeliveryFixture.Id, Endpoint = "a", Tenant = "ads", BacklogFragments = backlog ?? 0,
        };
        (backlog is null ? fleet.ConfiguredLanes : fleet.Lanes).Add(lane);

        var report = Judge(await TestAsync("a", a, fleet), await TestAsync("b", b, fleet));

        Assert.Equal(critical, string.Concat(report.CriticalWriters));
        Assert.NotEqual(CheckVerdict.Unknown, report.Verdict);
    }

    [Fact]
    public async Task A_tenant_that_an_older_writer_has_not_tested_leaves_the_verdict_open()
    {
        var first = await TestAsync("a", "lists", new NodeState());
        first.Writer!.Endpoints.Add(new KnownEndpoint { Policy = new EndpointPolicy { Tenants = { 1 } } });

        Assert.Equal(CheckVerdict.Unknown, Judge(first, await TestAsync("b", "holds", new NodeState())).Verdict);
    }

    private static CheckReport Judge(params List<TestedNode> nodes) => new FailureTolerance(nodes).CreateReport(null);

    private static async Task<TestedNode> TestAsync(string name, string ads, NodeState fleet)
    {
        using var client = new ScriptedPushClient((push, _) =>
            new(ScriptedPushClient.Status(ads == "denied" && push.Tenant == "ads" ? 401 : 422)))
        {
            ScriptsEmptyPushes = true,
        };
        string[] listed = ads == "lists" ? ["shop", "ads"] : ["shop"];
        var tenants = new TenantTable();
        tenants.Replace(new TenantList(
            listed.ToDictionary(tenant => tenant, _ => new TenantEntry(null, null, null, null, "")),
            ads switch { "holds" => TenantRule.Hold, "skips" => TenantRule.Skip, _ => TenantRule.Send }, ""));

        var time = new ManualTime();
        var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
        var writer = new PushingContext(new Supervisor("writer", "writer", events, time), events, time);
        var paths = await new EndpointCheck([fleet], writer)
            .RunAsync([(DeliveryFixture.Id, DeliveryFixture.Endpoint(client) with { Tenants = tenants })], default);
        return new TestedNode(name, name) { Writer = new KnownWriter { Address = name }, Paths = paths };
    }
}
