using Weir.Protocol.Cluster;

namespace Weir.Routing.Tests.Cluster.Offers;

/// <summary>When a quiet lane reuses its call to the writer.</summary>
public sealed class KeptCallTests
{
    private readonly List<string> _stored = [];

    [Fact]
    public void A_lane_that_offers_every_ten_seconds_keeps_its_call()
    {
        var fleet = CreateFleet();

        fleet.Play(async () =>
        {
            for (var i = 0; i < 10; i++)
            {
                fleet.Hosts[0].Write(1);
                await fleet.WaitAsync(10);
            }
        });

        Assert.Equal(2, fleet.Network.CallCount.Begun);
        Assert.Equal(Enumerable.Range(0, 10).Select(i => $"host0:{i}"), _stored);
    }

    [Fact]
    public void After_one_kept_call_has_failed_the_other_lanes_do_not_try_theirs()
    {
        var fleet = CreateFleet();
        var host = fleet.Hosts[0];
        var failures = 0;

        fleet.Play(async () =>
        {
            host.Addresses.Failed += _ => failures++;
            for (var round = 0; round < 3; round++)
            {
                if (round == 2) fleet.Network.Reset(host.Id);
                foreach (var tenant in new[] { "a", "b", "c" })
                {
                    host.Write(1, tenant);
                    await fleet.WaitAsync(3);
                }
            }
        });

        Assert.Equal(1, failures);
        Assert.Equal(Enumerable.Range(0, 9).Select(i => $"host0:{i}"), _stored);
    }

    private OfferFleet CreateFleet()
    {
        var client = new ScriptedPushClient((push, _) =>
        {
            _stored.AddRange(push.Entries.Select(entry => entry.Line));
            return new(ScriptedPushClient.Accepted);
        });
        return new OfferFleet(seed: 1, hosts: 1, writers: 1)
        {
            GatherMs = 100, Connect = _ => [DeliveryFixture.Endpoint(client, "a")],
        };
    }
}
