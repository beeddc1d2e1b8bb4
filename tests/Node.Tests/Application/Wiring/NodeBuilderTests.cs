using Weir.Node.Application.Wiring;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Tests.Application.Wiring;

public sealed class NodeBuilderTests
{
    [Fact]
    public async Task The_fault_of_a_task_is_logged_and_a_stop_is_not()
    {
        using var output = new StringWriter();

        var said = await NodeBuilder.Bare(new ProcessLog(output, TimeProvider.System)).TryOutAsync("test", async node =>
        {
            await node.WatchAsync("stopped", Task.FromCanceled(new CancellationToken(canceled: true)));
            await node.WatchAsync("watchdog", Task.FromException(new IOException("the socket is gone")));
            return output.ToString();
        });

        var line = Assert.Single(said.Split('\n'), one => one.Contains("has failed", StringComparison.Ordinal));
        Assert.Contains("task=watchdog error=\"IOException: the socket is gone\"", line, StringComparison.Ordinal);
    }
}
