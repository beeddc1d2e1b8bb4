using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Streams.TestKit;
using Akka.TestKit.Xunit2;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.Fleet.Cluster.Writers;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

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
        var batches = Source.From<string>(["aaaaaa", "bbbb", "cccccccccccc", "d", "e", "f", "g", "h"])
            .Via(new OfferBatches<string>(offer => offer.Length, bytesMax: 10, countMax: 4, Never))
            .RunWith(this.SinkProbe<List<string>>(), Sys.Materializer());

        string[][] expected = [["aaaaaa", "bbbb"], ["cccccccccccc"], ["d", "e", "f", "g"], ["h"]];
        foreach (var batch in expected)
        {
            await batches.RequestAsync(1);
            Assert.Equal(batch, await batches.ExpectNextAsync());
        }

        await batches.ExpectCompleteAsync();
    }

    [Fact]
    public async Task Steps_start_up_to_their_cost_and_only_while_there_is_demand()
    {
        var (offers, results) = RunSteps(slowAfter: Never);
        await results.RequestAsync(1);
        foreach (var offer in (string[])["aaaaaa", "bbbb", "c"]) await offers.SendNextAsync(offer);
        await offers.SendCompleteAsync();
        var (first, second) = (await ExpectStepAsync(), await ExpectStepAsync());

        second.SetResult("b");
        await results.ExpectNextAsync("b");
        first.SetResult("a");

        await ExpectNoMsgAsync(TimeSpan.FromMilliseconds(100));
        await results.RequestAsync(2);
        await results.ExpectNextAsync("a");
        (await ExpectStepAsync()).SetResult(null);
        await results.ExpectCompleteAsync();
    }

    [Fact]
    public async Task A_slow_step_does_not_block_the_next_and_its_result_still_arrives()
    {
        var (offers, results) = RunSteps(slowAfter: TimeSpan.FromMilliseconds(20));
        await results.RequestAsync(2);
        foreach (var offer in (string[])["aaaaaaaaaa", "b"]) await offers.SendNextAsync(offer);
        var slow = await ExpectStepAsync();

        (await ExpectStepAsync()).SetResult("b");

        await results.ExpectNextAsync("b");
        slow.SetResult("a");
        await results.ExpectNextAsync("a");
    }

    [Fact]
    public async Task A_step_that_throws_fails_the_stream_with_its_own_exception()
    {
        var (offers, results) = RunSteps(slowAfter: Never);
        await results.RequestAsync(1);
        await offers.SendNextAsync("a");

        (await ExpectStepAsync()).SetException(new IOException("the disk"));

        Assert.IsType<IOException>(await results.ExpectErrorAsync());
    }

    private ValueTask<TaskCompletionSource<string?>> ExpectStepAsync() =>
        ExpectMsgAsync<TaskCompletionSource<string?>>();

    private (TestPublisher.Probe<string> Offers, TestSubscriber.Probe<string> Results) RunSteps(TimeSpan slowAfter)
    {
        var offers = this.CreatePublisherProbe<string>();
        return (offers, Source.FromPublisher(offers).SelectOnDemand(Start, text => text.Length, costMax: 10, slowAfter)
            .RunWith(this.SinkProbe<string>(), Sys.Materializer()));

        Task<string?> Start(string text)
        {
            var step = new TaskCompletionSource<string?>();
            TestActor.Tell(step, Akka.Actor.ActorRefs.NoSender);
            return step.Task;
        }
    }

    private (TestPublisher.Probe<string> Offers, TestSubscriber.Probe<List<string>> Batches) Run(TimeSpan gap) =>
        this.SourceProbe<string>().Via(new OfferBatches<string>(offer => offer.Length, bytesMax: 10, countMax: 4, gap))
            .ToMaterialized(this.SinkProbe<List<string>>(), Keep.Both).Run(Sys.Materializer());
}
