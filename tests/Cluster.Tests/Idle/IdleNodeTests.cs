using Weir.Cluster.Tests.Support;
using Weir.Support;

namespace Weir.Cluster.Tests.Idle;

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

    [Fact]
    [Needs(Need.NativeBuild)]
    public async Task Less_than_a_fifth_of_the_native_program_is_writable_and_has_to_stay_in_memory()
    {
        await using var weir = Start(Configure(""));
        await weir.SaidAsync("listening");
        var program = new FileInfo(new FileInfo($"/proc/{weir.Id}/exe").LinkTarget!);

        using var patience = new CancellationTokenSource(Signals.Patience);
        while (Writable() is var bytes && bytes > program.Length / 5)
        {
            Assert.False(patience.IsCancellationRequested, $"{bytes} of {program.Length} bytes are writable");
            await Task.Delay(TimeSpan.FromMilliseconds(50));
        }

        long Writable() => File.ReadLines($"/proc/{weir.Id}/maps")
            .Where(line => line.Contains(" rw-p ") && line.EndsWith(program.FullName, StringComparison.Ordinal))
            .Select(line => line.Split('-', ' '))
            .Sum(range => Convert.ToInt64(range[1], 16) - Convert.ToInt64(range[0], 16));
    }
}
