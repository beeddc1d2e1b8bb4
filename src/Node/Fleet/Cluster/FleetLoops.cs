using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Runs a node's fleet loops. They stop after the node's sources, whose last lines still have to be
/// sent.</summary>
internal sealed class FleetLoops(Supervisor supervisor) : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];

    public Supervisor Supervisor => supervisor;

    public CancellationToken Stopping => _stop.Token;

    public void Start(string name, Func<CancellationToken, Task> run) =>
        _running.Add(supervisor.CreateChild(name, "loop").RunAsync(run, RestartPolicy.Forever, _stop.Token));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }
}
