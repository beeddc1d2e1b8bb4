using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

public sealed class InputTimeTests
{
    [Fact]
    public async Task Pauses_of_the_senders_count_in_full_and_a_stop_for_a_minute_at_most()
    {
        var time = new ManualTime();
        await using var rig = new SpoolRig { Time = time };
        rig.Open();

        for (var day = 0; day < 3; day++)
        {
            await rig.CommitAsync(CreateTraces());
            time.Advance(TimeSpan.FromMinutes(10));
            await rig.CommitAsync(CreateTraces());
            await rig.Spool.DisposeAsync();
            time.Advance(TimeSpan.FromHours(14));
            rig.Open();
        }

        var backlog = Assert.Single(await rig.Spool.ListBacklogsAsync(default));
        Assert.Equal(TimeSpan.FromMinutes(3 * 10 + 2), backlog.InputTime);
    }

    private static Fragment CreateTraces() =>
        new(new("otelcol.exporter.otlp.x.traces", "", 0), ["a"], new FragmentFacts(30, 1, 20, 1, 2), new byte[10]);
}
