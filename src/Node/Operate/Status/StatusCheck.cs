using Weir.Node.OperatingSystem.Terminal;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Operate.Status;

/// <summary>The verdict of <c>weir status --check</c>. On a writer that has just started, it waits for the nodes to
/// reconnect, so that a dead host fails the check and a routine restart passes it.</summary>
/// <param name="failsFrom">The lowest level that fails the check.</param>
internal sealed class StatusCheck(ProblemLevel failsFrom, TimeProvider time)
{
    /// <summary>The longest wait for nodes to reconnect. A writer gives them 15 s, and may first have to read its
    /// journal.</summary>
    private static readonly TimeSpan SettleWithin = TimeSpan.FromSeconds(30);

    /// <summary>How long to wait for problems to clear after the nodes have reconnected. A host's first report still
    /// has the failures from when the writer was down.</summary>
    private static readonly TimeSpan RecoverWithin = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AskEvery = TimeSpan.FromMilliseconds(500);

    public async Task<ClusterOverview> ReadAsync(
        Func<CancellationToken, Task<ClusterOverview>> read, CancellationToken cancel)
    {
        var overview = await read(cancel);
        if (!overview.IsSettling) return overview;

        await AskWhileAsync(() => overview.IsSettling, SettleWithin);
        if (!overview.IsSettling) await AskWhileAsync(() => overview.Level >= failsFrom, RecoverWithin);
        return overview;

        async Task AskWhileAsync(Func<bool> isWaiting, TimeSpan limit)
        {
            var deadline = new Deadline(time, limit);
            while (isWaiting() && deadline.Left > TimeSpan.Zero)
            {
                await Task.Delay(AskEvery, time, cancel);
                overview = await read(cancel);
            }
        }
    }

    public int GetExitCode(ClusterOverview overview)
    {
        if (overview.Level >= failsFrom) return ExitCodes.Failed;
        return overview.IsSettling ? ExitCodes.Undecided : ExitCodes.Done;
    }
}
