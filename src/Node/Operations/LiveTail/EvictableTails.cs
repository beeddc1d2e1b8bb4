namespace Weir.Node.Operations.LiveTail;

/// <summary>The open tails of commands that cannot tell whether anyone still reads their output, as under
/// <c>docker exec</c> and <c>kubectl exec</c>. At the limit of tails, the oldest makes room. Thread-safe.</summary>
internal sealed class EvictableTails
{
    private readonly Lock _gate = new();
    private readonly LinkedList<(CancellationTokenSource Stop, Task Ended)> _tails = [];

    /// <summary>Serves a tail until it ends or is evicted.</summary>
    /// <param name="ended">Completes when its place is free.</param>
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

    /// <returns>False if there is none.</returns>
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
