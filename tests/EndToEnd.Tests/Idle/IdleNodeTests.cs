using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Idle;

/// <summary>What a node costs while nothing happens.</summary>
public sealed class IdleNodeTests : SinkTrial
{
    private const int Seconds = 5;

    /// <summary>A wake takes about two system calls. A loop that looks for something ten times a second goes beyond
    /// this alone.</summary>
    private const int WakesMax = 10 * Seconds;

    // Just after the start, hot methods are compiled once more.
    private const int AttemptsMax = 10;

    [Fact]
    public async Task A_node_without_new_lines_hardly_wakes_and_writes_nothing()
    {
        await File.WriteAllTextAsync(Path.Combine(Folder, "a.log"), "one\n");
        await using var weir = Start(Configure(
            $$"""
            loki.source.file "logs" {
            	targets    = [{ __path__ = "{{Folder}}/*.log", job = "files" }]
            	forward_to = [loki.write.sink.receiver]

            	file_match {
            		enabled = true
            	}
            }

            loki.write "sink" {
            	endpoint {
            		url = "{{Sink.PushUrl}}"
            	}
            }

            """));
        await weir.SaidAsync("delivered the first lines");

        var least = (Wakes: long.MaxValue, Written: long.MaxValue);
        for (var attempt = 0; attempt < AttemptsMax && (least.Wakes > WakesMax || least.Written > 0); attempt++)
        {
            var before = ProcessActivity.Of(weir.Id);
            await Task.Delay(TimeSpan.FromSeconds(Seconds));
            var more = ProcessActivity.Of(weir.Id).Since(before);
            if (more.Wakes < least.Wakes) least = more;
        }

        Assert.InRange(least.Wakes, 0, WakesMax);
        Assert.Equal(0, least.Written);
    }
}
