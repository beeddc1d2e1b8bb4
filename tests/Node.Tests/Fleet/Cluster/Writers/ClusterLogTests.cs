using Weir.Node.Fleet.Cluster.Writers;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

public sealed class ClusterLogTests
{
    [Fact]
    public void Repeats_are_demoted_and_counted_while_other_errors_pass()
    {
        var (written, time) = (new RecordingLog(), new ManualTime());
        var log = new ClusterLog(written, time);

        for (var i = 0; i < 3; i++) log.Write(LogSeverity.Warn, "akka", $"Association with [writer:{i}] has failed");
        log.Write(LogSeverity.Error, "akka", "Failed to serialize");
        time.Advance(ClusterLog.RepeatAfter);
        log.Write(LogSeverity.Warn, "akka", "Association with [writer:1] has failed");

        Assert.Equal(["Warn", "Debug", "Debug", "Error", "Warn"], written.Lines.Select(line => line.Split(' ')[0]));
        Assert.EndsWith("suppressed=2", written.Lines[^1], StringComparison.Ordinal);
    }
}
