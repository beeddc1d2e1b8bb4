namespace Weir.Node.Operate.LiveTail;

/// <summary>Tracks the live tails of commands that cannot detect whether anyone still reads their output, as under
/// <c>docker exec</c> and <c>kubectl exec</c>. When the limit of open tails is reached, the oldest is evicted.
/// Thread-safe.</summary>
internal sealed class EvictableTails
{
    private readonly Lock _gate = new();
    private readonly LinkedList<(CancellationTokenSource Stop, Task Ended)> _tails = [];

    /// <summary>Serves a tail until it ends or is evicted.</summary>
    /// <param name="ended">Completes when the tail no longer counts against the limit.</param>
    public async Task RunAsync(Func<CancellationToken, Task> serve, Task ended, CancellationToken cancel)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        lock (_gate) _tails.AddLast((stop, ended));
        try
        {
            await serve(stop.Token);
        }
        finally
        {
            lock (_gate) _tails.Remove((stop, ended));
        }
    }

    /// <summary>Stops the oldest tail and waits for its end. Returns false if there is no tail to evict.</summary>
    public async Task<bool> TryEvictAsync()
    {
        Task ended;
        lock (_gate)
        {
            if (_tails.First is not { } oldest) return false;
            _tails.RemoveFirst();
            ended = Task.WhenAll(oldest.Value.Stop.CancelAsync(), oldest.Value.Ended);
        }

        await ended;
        return true;
    }
}
