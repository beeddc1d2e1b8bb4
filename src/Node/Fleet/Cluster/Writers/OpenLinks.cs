using System.Collections.Concurrent;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Tracks a writer's open links, so that it can end those of one node. Thread-safe.</summary>
internal sealed class OpenLinks
{
    private readonly ConcurrentDictionary<CancellationTokenSource, (string Node, Task Ended)> _open = new();

    /// <summary>Runs a link until it ends, or <see cref="End"/> is called for its node.</summary>
    public async Task RunAsync(string node, Func<CancellationToken, Task> run, CancellationToken cancel)
    {
        // Not disposed: End may still cancel it.
        var end = new CancellationTokenSource();
        await using var linked = cancel.UnsafeRegister(static it => ((CancellationTokenSource)it!).Cancel(), end);
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _open[end] = (node, ended.Task);
        try
        {
            await run(end.Token);
        }
        finally
        {
            _open.TryRemove(end, out _);
            ended.SetResult();
        }
    }

    /// <summary>Completes when the links that the node has now have ended.</summary>
    public Task WhenEnded(string node) =>
        Task.WhenAll(_open.Values.Where(link => link.Node == node).Select(link => link.Ended));

    /// <param name="node">The id of the node whose links are ended; null to end all links.</param>
    public void End(string? node)
    {
        foreach (var (end, link) in _open)
            if (node is null || link.Node == node) _ = end.CancelAsync();
    }
}
