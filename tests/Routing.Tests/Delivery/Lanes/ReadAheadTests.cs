using Weir.Protocol.Batches;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Lanes;

public sealed class ReadAheadTests
{
    private const int Batches = 100;

    [Fact]
    [Trait("Kind", "Slow")]
    public void Only_a_source_that_cannot_read_its_lines_later_uses_the_whole_capacity()
    {
        var more = CountTakenWhileTheDiskHangs(hasPosition: false) - CountTakenWhileTheDiskHangs(hasPosition: true);

        // 10 MiB against 1.25, in batches of a quarter.
        Assert.InRange(more, 33, 37);
    }

    private static int CountTakenWhileTheDiskHangs(bool hasPosition)
    {
        var (fixture, disk, random) = (new DeliveryFixture(), new TaskCompletionSource(), new Random(5));
        var client = new ScriptedPushClient((_, _) => ValueTask.FromResult(ScriptedPushClient.Status(204)));
        fixture.Spool.Committing = async _ => await disk.Task;
        var (sent, taken) = (0, 0);
        fixture.Run(DeliveryFixture.Settings(DeliveryFixture.Endpoint(client)), async () =>
        {
            var source = SendManyAsync();
            await Task.Delay(TimeSpan.FromSeconds(10), fixture.Time);
            taken = sent;
            disk.SetResult();
            await source;
            await fixture.DeliveredAsync();
        });

        Assert.Equal(Batches, client.Pushes.Sum(push => push.Entries.Count));
        return taken;

        async Task SendManyAsync()
        {
            using var inlet = fixture.Delivery.ReceiverOf(DeliveryFixture.Id).Open();
            for (; sent < Batches; sent++)
            {
                var batch = fixture.Batch([random.GetHexString(250_000)]);
                var position = new SourcePosition(new SourceKey("loki.source.file.a", "a.log"), sent + 1, "");
                if (hasPosition) batch.Checkpoint = fixture.Delivery.Positions.Begin(position);
                await inlet.SendAsync(batch, default);
            }
        }
    }
}
