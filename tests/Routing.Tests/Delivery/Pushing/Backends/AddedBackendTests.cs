using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Answers;
using Weir.Routing.Delivery.Pushing.Backends;
using Weir.Routing.Delivery.Pushing.Pushes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Cluster.Offers;

namespace Weir.Routing.Tests.Delivery.Pushing.Backends;

/// <summary>A backend needs one class and one registration.</summary>
public sealed class AddedBackendTests
{
    private readonly ScriptedPushClient _client = new(503, 418);

    static AddedBackendTests() => BackendList.Entries =
        [new(FragmentKind.LokiPush, "/teapot", (lane, _) => new TeapotBackend(lane)), .. BackendList.Entries];

    private EndpointSettings Endpoint => DeliveryFixture.Endpoint(_client) with { Path = "/api/teapot" };

    [Fact]
    public void It_works_on_a_node()
    {
        var fixture = new DeliveryFixture();

        fixture.Run(DeliveryFixture.Settings(Endpoint), async () =>
        {
            await fixture.SendAsync("1", "2");
            await fixture.DeliveredAsync();
        });

        Assert.Equal("1 1 2", DeliveryFixture.Lines(_client.Pushes));
        Assert.Equal("no_tea", Assert.Single(fixture.Spool.DeadLetters).Letter.Reason);
    }

    [Fact]
    public void It_works_through_a_writer()
    {
        var fleet = new OfferFleet(seed: 1, hosts: 1, writers: 1) { Connect = _ => [Endpoint] };

        fleet.Play(async () =>
        {
            fleet.Hosts[0].Write(2);
            await fleet.DeliveredAsync();
        });

        Assert.Equal("host0:0 host0:0 host0:1", DeliveryFixture.Lines(_client.Pushes));
        Assert.Equal((1, 1), (fleet.Hosts[0].Ledger.Delivered.Lines, fleet.Hosts[0].Ledger.DeadLetters.Lines));
    }

    /// <summary>Takes one entry in each request, and has stored it if it answers 418.</summary>
    private sealed class TeapotBackend(BackendContext lane) : IBackend
    {
        public List<PushRequest> Compose(List<Fragment> fragments, Doubt doubt)
        {
            var entries = lane.Decode(fragments)!;
            return [.. entries.All.Select(place => new PushRequest([entries.Cut([place])]))];
        }

        public Decision Decide(in PushAnswer answer) => answer.Status switch
        {
            418 => new(Verdict.Accepted),
            204 => new(Verdict.Refused, "no_tea"),
            _ => new(Verdict.Failed),
        };

        public ValueTask<Conclusion> ConcludeAsync(PushPart part, Settlement settled, CancellationToken cancel) =>
            new(settled.Verdict == Verdict.Accepted
                ? Conclusion.Stored : Conclusion.Reject(part.Request, settled, lane.Decode));
    }
}
