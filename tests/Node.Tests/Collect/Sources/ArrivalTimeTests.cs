using Weir.Node.Tests.Collect.Sources.Files;
using Weir.Protocol.Time;

namespace Weir.Node.Tests.Collect.Sources;

public sealed class ArrivalTimeTests
{
    [Theory]
    [InlineData(0, 1)]
    [InlineData(-60, 1)]
    [InlineData(-7200, -7200 * UnixNanoseconds.PerSecond)]
    [InlineData(7200, 7200 * UnixNanoseconds.PerSecond)]
    public async Task Timestamps_follow_a_corrected_clock_and_keep_their_order_over_a_small_step(int step, long later)
    {
        var clock = new StoppedClock();
        await using var files = new FileSourceFixture(time: clock);
        files.Write("a.log", "before\n");
        await files.StartAsync("a.log");
        await files.Receiver.UntilCountAsync(1);

        clock.Now += TimeSpan.FromSeconds(step);
        files.Write("a.log", "after\nafter\n");
        await files.Receiver.UntilCountAsync(3);

        var lines = files.Receiver.Lines;
        Assert.Equal([0, later, later + 1], lines.Select(line => line.Timestamp - lines[0].Timestamp));
    }

    private sealed class StoppedClock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = System.GetUtcNow();

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
