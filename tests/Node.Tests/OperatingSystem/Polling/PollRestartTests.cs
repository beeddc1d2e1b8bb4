using Weir.Node.Collect.Discovery;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Polling;

public sealed class PollRestartTests
{
    [Fact]
    public async Task A_poll_that_crashes_is_repeated_without_waiting_for_the_interval()
    {
        await using var graph = new ConfiguredGraph();
        var repeated = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var polls = 0;
        graph.Makers["discovery.file"] = host => new Polled(host, () =>
        {
            if (++polls == 1) throw new InvalidOperationException("a bug");
            repeated.TrySetResult();
        });

        await graph.LoadAsync("""discovery.file "d" { files = ["FOLDER/a.json"] }""");

        await repeated.Task.WaitAsync(Signals.Patience);
    }

    private sealed class Polled(IComponentHost host, Action poll) : PolledDiscovery<FileTargetsOptions>(host)
    {
        protected override TimeSpan PeriodOf(FileTargetsOptions options) => TimeSpan.FromDays(1);

        protected override ValueTask LookAsync(FileTargetsOptions options, CancellationToken cancel)
        {
            poll();
            return ValueTask.CompletedTask;
        }
    }
}
