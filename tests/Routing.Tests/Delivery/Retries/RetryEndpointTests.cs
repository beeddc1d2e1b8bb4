using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Delivery.Successes;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Tests.Delivery.Pushing;

namespace Weir.Routing.Tests.Delivery.Retries;

/// <summary>Dead letters and copies whose endpoint changes.</summary>
public sealed class RetryEndpointTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 300)] // too far behind by then, and older than Loki's ingesters answer for
    [InlineData(2, 1)]
    [InlineData(2, 300)]
    public void Lines_that_went_to_a_URL_which_accepts_anything_follow_its_correction(int writers, int minutes)
    {
        var rig = new RetryRig(writers);
        rig.Play(async () =>
        {
            var right = await SendToWrongUrlAsync(rig);
            await rig.WaitAsync(minutes * 60);
            rig.Host.Start();
            await rig.WaitAsync(1);
            rig.Loki.Advance("web");
            Switch(rig, right);
            await rig.WaitAsync(90);
        });

        rig.AssertDelivered();
        Assert.Equal((0, 0), (rig.Host.Ledger.Unverified, rig.Host.Spool.Usage.Copies));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(2, true)]
    [InlineData(0, false)]
    public void A_copy_ends_without_a_loss_when_the_URL_is_accepted_or_after_a_day(int writers, bool isAccepted)
    {
        var rig = new RetryRig(writers);
        rig.Play(async () =>
        {
            var right = await SendToWrongUrlAsync(rig);
            var history = rig.Endpoint.Url!.History;
            history.AllowAccept(rig.Endpoint.Url, "lane");
            if (isAccepted) history.Accept("lane");
            await rig.WaitAsync(isAccepted ? 60 : 86_600);
            Assert.Equal(0, rig.Host.Spool.Usage.Copies);
            Switch(rig, right);
            await rig.WaitAsync(90);
        });

        Assert.Empty(rig.Loki.Held);
        Assert.Equal((2, 0), (rig.Host.Ledger.Delivered.Lines, rig.Host.Ledger.Discarded.Lines));
    }

    [Fact]
    public void A_copy_is_not_sent_to_a_second_URL_that_accepts_anything()
    {
        var rig = new RetryRig(writers: 0);
        var other = new Site(loki: null);
        rig.Play(async () =>
        {
            await SendToWrongUrlAsync(rig);
            Switch(rig, rig.Endpoint with { Client = other, Url = CreateUrl(rig.Endpoint.Url!.History, "/other") });
            await rig.WaitAsync(90);
        });

        Assert.Equal(0, other.Pushes);
        Assert.NotEqual(0, rig.Host.Spool.Usage.Copies);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Letters_follow_their_backlog_to_another_endpoint_as_far_as_its_route_takes_them(bool isMoved)
    {
        var fixture = new DeliveryFixture();
        var old = new StockLoki(fixture.Time);
        var heir = new StockLoki(fixture.Time);
        var rest = new StockLoki(fixture.Time);
        old.Rules.IsBlocked = _ => true;
        fixture.Run(DeliveryFixture.Settings(old.CreateSettings(canRead: true)), async () =>
        {
            using (var inlet = fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open())
                await inlet.SendAsync(old.CreateBatch(fixture.Labels, ["audit", "web"], [0]), default);
            await fixture.DeliveredAsync();

            await fixture.Delivery.ApplyAsync(DeliveryFixture.Id, new DestinationSettings
            {
                Endpoints = [DeliveryFixture.Endpoint(heir.Client, "b"), DeliveryFixture.Endpoint(rest.Client, "c")],
                Routes = RouteSet.Create([("b", new("""{app="audit"}""", false)), ("c", new(null, true))]),
                Successors = new Dictionary<string, string> { [isMoved ? "gone" : "a"] = "b" },
            });
            if (isMoved) await fixture.Delivery.MoveAsync(DeliveryFixture.Id, "a", tenant: null, "b");
            await Task.Delay(TimeSpan.FromMinutes(3), fixture.Time);
        });

        Assert.StartsWith("audit", Assert.Single(heir.Held).Line);
        Assert.Empty(rest.Held);
        Assert.Empty(fixture.Spool.DeadLetters);
        Assert.Equal("a", Assert.Single(Assert.Single(fixture.Spool.Fragments).Endpoints));
    }

    private static KnownUrl CreateUrl(SuccessHistory history, string path) =>
        KnownUrl.Create(history, new Uri($"http://loki{path}"), FragmentKind.LokiPush);

    /// <returns>The endpoint with its right URL.</returns>
    private static async Task<EndpointSettings> SendToWrongUrlAsync(RetryRig rig)
    {
        var history = new SuccessHistory(new MemoryPositions(), rig.Fleet.World.Time);
        var right = rig.Endpoint with
        {
            Client = new Site(rig.Loki.Client), Url = CreateUrl(history, "/loki/api/v1/push"),
        };
        await rig.WaitAsync(1);
        Switch(rig, right with { Client = new Site(loki: null), Url = CreateUrl(history, "/push") });
        await rig.WaitAsync(1);
        for (var i = 0; i < 2; i++)
        {
            rig.Write("web");
            await rig.WaitAsync(10);
        }

        Assert.Equal((2, 2), (rig.Host.Ledger.Unverified, rig.Host.Spool.Usage.Copies));
        Assert.Empty(rig.Letters);
        Assert.Empty(rig.Host.Delivery.DeadLetters.ListFaults());
        return right;
    }

    private static void Switch(RetryRig rig, EndpointSettings endpoint)
    {
        rig.Endpoint = endpoint;
        foreach (var writer in rig.Fleet.World.Writers)
        {
            writer.Kill();
            rig.Fleet.World.Network.Reset(writer.Id);
            writer.Start();
        }

        rig.Fleet.World.Agree();
        rig.Host.Reload();
    }

    /// <summary>Passes pushes on to a Loki, or answers every request with "OK".</summary>
    private sealed class Site(IPushClient? loki) : IPushClient
    {
        public int Pushes { get; private set; }

        public async ValueTask<PushAnswer> PushAsync(
            IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
            Func<bool>? mayLeave = null)
        {
            var isTest = ReferenceEquals(body, PushBody.Undecodable.Pieces);
            if (!isTest) Pushes++;
            var answer = loki is null ? ScriptedPushClient.Status(200, "OK")
                : isTest ? ScriptedPushClient.Status(400, "snappy: corrupt input")
                : await loki.PushAsync(body, tenant, cancel, mayLeave);
            if (answer.Status >= 300) return answer;
            return answer with { Shape = SuccessShape.FromText(answer.Status, answer.Detail) };
        }

        public void Dispose()
        {
            // Nothing is held.
        }
    }
}
