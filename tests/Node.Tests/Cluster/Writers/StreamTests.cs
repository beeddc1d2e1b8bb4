using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.TestKit;
using Akka.TestKit.Xunit2;
using Weir.Node.Cluster.Hosts;
using Weir.Node.Cluster.Writers;
using Weir.Routing.Cluster.Calls;
using Weir.Support;

namespace Weir.Node.Tests.Cluster.Writers;

/// <summary>The stages of Akka.Streams that offers go through. An offer is a text here, and its length is its
/// bytes.</summary>
public sealed class StreamTests() : TestKit("akka.test.single-expect-default = 30s")
{
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);

    [Fact]
    public async Task The_first_offer_goes_at_once_and_small_ones_behind_it_wait_until_half_a_batch_is_there()
    {
        var (offers, batches) = Run(Never);
        await batches.RequestAsync(10);

        foreach (var offer in (string[])["a", "b", "c", "ddd"]) await offers.SendNextAsync(offer);

        Assert.Equal(["a"], await batches.ExpectNextAsync());
        Assert.Equal(["b", "c", "ddd"], await batches.ExpectNextAsync());
    }

    [Fact]
    public async Task A_small_offer_goes_when_the_gap_is_over()
    {
        var (offers, batches) = Run(TimeSpan.FromMilliseconds(20));
        await batches.RequestAsync(10);
        await offers.SendNextAsync("a");
        await batches.ExpectNextAsync();

        await offers.SendNextAsync("b");

        Assert.Equal(["b"], await batches.ExpectNextAsync());
    }

    [Fact]
    public async Task Without_demand_offers_join_up_to_the_limits_and_none_is_lost_at_the_end()
    {
        var (offers, batches) = Run(Never);

        foreach (var offer in (string[])["aaaaaa", "bbbb", "cccccccccccc", "d", "e", "f", "g", "h"])
            await offers.SendNextAsync(offer);
        await offers.SendCompleteAsync();
        await batches.RequestAsync(10);

        Assert.Equal(["aaaaaa", "bbbb"], await batches.ExpectNextAsync());
        Assert.Equal(["cccccccccccc"], await batches.ExpectNextAsync());
        Assert.Equal(["d", "e", "f", "g"], await batches.ExpectNextAsync());
        Assert.Equal(["h"], await batches.ExpectNextAsync());
        await batches.ExpectCompleteAsync();
    }

    [Fact]
    public async Task A_host_uploads_a_few_offers_at_a_time_and_a_failure_is_that_of_its_lane_alone()
    {
        using var uploads = new Uploads(Sys.Materializer());
        var sends = Enumerable.Range(0, OfferLimits.UploadsMax + 1).Select(_ => new TaskCompletionSource()).ToArray();
        var lanes = sends.Select((send, i) => uploads.RunAsync(() =>
        {
            TestActor.Tell((i, sends[0].Task.IsCompleted), Akka.Actor.ActorRefs.NoSender);
            return send.Task;
        })).ToArray();
        for (var i = 0; i < OfferLimits.UploadsMax; i++) await ExpectMsgAsync((i, false));

        sends[0].SetException(new CallException("the connection broke"));

        await ExpectMsgAsync((OfferLimits.UploadsMax, true));
        await Assert.ThrowsAsync<CallException>(() => lanes[0]);
        foreach (var send in sends[1..]) send.SetResult();
        await Task.WhenAll(lanes[1..]).WaitAsync(Signals.Patience);
    }

    private (TestPublisher.Probe<string> Offers, TestSubscriber.Probe<List<string>> Batches) Run(TimeSpan gap) =>
        this.SourceProbe<string>().Via(new OfferBatches<string>(offer => offer.Length, bytesMax: 10, countMax: 4, gap))
            .ToMaterialized(this.SinkProbe<List<string>>(), Keep.Both).Run(Sys.Materializer());
}
