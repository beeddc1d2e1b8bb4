using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>Nodes of 0.3.0 send no fault codes, and take the meaning of a lane's trouble from its text. The endpoint
/// rejects the tenant t0, and has no entry for t1.</summary>
public sealed class Release030OfferTests
{
    [Theory]
    [InlineData("t0", "writer-unauthorized.pb", "endpoint.unauthorized")]
    [InlineData("t1", "writer-tenant-held.pb", "lane.tenant_held")]
    public void A_host_finds_the_code_for_the_text_of_a_writer(string tenant, string file, string code)
    {
        var recorded = Release030.Read(file, WriterMessage.Parser).Trouble;
        var fleet = CreateFleet();
        fleet.Network.Rewrite = message => message.Trouble is null ? message : new(message) { Trouble = recorded };

        var lane = Provoke(fleet, tenant);

        Assert.Null(recorded.Fault);
        Assert.Equal(code, lane.Fault?.Code);
    }

    [Theory]
    [InlineData("t0", "writer-unauthorized.pb")]
    [InlineData("t1", "writer-tenant-held.pb")]
    [Trait("Kind", "Wording")]
    public void A_writer_sends_the_text_that_a_host_of_that_release_knows(string tenant, string file)
    {
        var recorded = Release030.Read(file, WriterMessage.Parser).Trouble;
        var fleet = CreateFleet();
        fleet.Network.Transcript = [];

        Provoke(fleet, tenant);

        var sent = fleet.Network.Transcript.Select(one => one.Said.Trouble).Last(trouble => trouble is not null);
        Assert.Equal((recorded.State, recorded.Text), (sent.State, sent.Text));
    }

    private static OfferFleet CreateFleet()
    {
        var tenants = new TenantTable();
        tenants.Replace(new TenantList(
            new Dictionary<string, TenantEntry> { ["t0"] = new(null, null, null, null, "") }, TenantRule.Hold, ""));
        var client = new ScriptedPushClient((_, _) => new(ScriptedPushClient.Status(401, "wrong password")));
        return new OfferFleet(seed: 1, hosts: 1, writers: 1)
        {
            Connect = _ => [DeliveryFixture.Endpoint(client) with { Tenants = tenants }],
        };
    }

    private static LaneStatus Provoke(OfferFleet fleet, string tenant)
    {
        LaneStatus? lane = null;
        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(1, tenant);
            await fleet.WaitAsync(20);
            lane = fleet.Hosts[0].LaneOf(tenant);
        });
        return lane!;
    }
}
