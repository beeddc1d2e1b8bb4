using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>A source appends small batches itself, and large ones go to the builder's actor.</summary>
public sealed class SmallBatchTests
{
    private readonly DeliveryFixture _fixture = new();
    private readonly ScriptedPushClient _client = new((_, _) => ValueTask.FromResult(ScriptedPushClient.Accepted));

    [Fact]
    public void More_small_batches_than_may_wait_are_taken_without_a_wake_of_the_builder()
    {
        const int batches = 6000;
        var waits = 0;

        Run(async inlet =>
        {
            foreach (var line in DeliveryFixture.Numbered(batches))
            {
                var sending = inlet.SendAsync(_fixture.Batch([line]), default);
                if (!sending.IsCompleted) waits++;
                await sending;
            }
        });

        Assert.Equal(0, waits);
        Assert.Equal(["first", .. DeliveryFixture.Numbered(batches)], Lines);
    }

    [Fact]
    public void A_small_batch_does_not_pass_a_large_one()
    {
        string[] lines = ["a", new('b', 100_000), "c", new('d', 100_000), "e"];

        Run(async inlet =>
        {
            foreach (var line in lines) await inlet.SendAsync(_fixture.Batch([line]), default);
        });

        Assert.Equal(["first", .. lines], Lines);
    }

    [Fact]
    public void Parts_that_a_stop_leaves_unsent_are_counted_once()
    {
        var losses = new Losses();

        Run(async inlet =>
        {
            var batch = _fixture.Batch(["taken"]);
            foreach (var tenant in (string[])["a", "b", "c", "b"])
            {
                var labels = _fixture.Labels.Of([new Label("job", "test"), new Label("__tenant_id__", tenant)]);
                batch.Add(1, labels, "line"u8, 0);
            }

            batch.Losses = losses;
            // The builder of the first part rests. The others are new, and their parts have to pass the gate.
            await Assert.ThrowsAnyAsync<OperationCanceledException>(
                async () => await inlet.SendAsync(batch, new CancellationToken(canceled: true)));
        });

        Assert.Equal(4, losses.Lines);
        Assert.Equal(["first", "taken"], Lines);
    }

    private IEnumerable<string> Lines => _client.Pushes.SelectMany(push => push.Entries).Select(entry => entry.Line);

    private void Run(Func<ILogsInlet, Task> send) =>
        _fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(_client)), async () =>
        {
            using var inlet = _fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            await inlet.SendAsync(_fixture.Batch(["first"]), default);
            await _fixture.DeliveredAsync();
            await send(inlet);
            await _fixture.DeliveredAsync();
        });

    private sealed class Losses : ILossCounter
    {
        public string Source => "";

        public int Lines { get; private set; }

        public void GiveUp(int lines) => Lines += lines;
    }
}
