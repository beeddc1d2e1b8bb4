using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Writers;

[Needs(Need.Namespaces)]
public sealed class WriterStopTests(ITestOutputHelper output)
{
    [Fact]
    public Task The_only_writer_delivers_its_own_last_lines_at_a_stop() => TrialFleet.TryAsync(output, StopAsync);

    private static async Task StopAsync(TrialFleet fleet)
    {
        // The stop makes the writer's first pushes, whose code a busy machine takes many seconds to compile.
        fleet.PushTimeout = "1m";
        var writer = await fleet.AddWriterAsync();
        writer.Configuration = fleet.DescribeFiles(writer.Name) + writer.Configuration.Replace(
            "remote_timeout", "batch_wait = \"1m\"\nqueue_config { drain_timeout = \"1m\" }\nremote_timeout");
        fleet.Lines.Write(writer.Name, 0);
        await writer.StartAsync("cluster", "create");
        fleet.Lines.Write(writer.Name, 2);
        await fleet.Lines.PassedOnAsync(writer);

        await writer.StopAsync();

        Assert.All(fleet.Sinks, sink => Assert.Equal(0, fleet.Lines.Audit(sink)));
    }
}
