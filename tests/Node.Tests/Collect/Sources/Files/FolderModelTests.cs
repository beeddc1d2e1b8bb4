using System.Collections.Concurrent;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

/// <summary>Random writers, rotators, look-alikes, links, restarts, backpressure, I/O delays and I/O errors.</summary>
[Trait("Kind", "Slow")]
public sealed class FolderModelTests
{
    [Fact]
    public async Task Each_line_arrives_once_or_is_reported_and_no_loss_is_invented()
    {
        var failures = new ConcurrentQueue<string>();
        var sideBySide = new ParallelOptions { MaxDegreeOfParallelism = 8 };

        await Parallel.ForAsync(0, Fuzz.Seeds(24, 400), sideBySide, async (seed, _) =>
        {
            var trial = new FolderTrial(seed);
            var failed = await Record.ExceptionAsync(async () =>
            {
                await using (trial) await trial.PlayAsync();
            });
            if (failed is not null) failures.Enqueue($"seed {seed}: {failed.Message}\n{trial.History}");
        });

        Assert.True(failures.IsEmpty, string.Join("\n\n", failures));
    }
}
