namespace Weir.Routing.Delivery.Auditing;

/// <summary>Runs the queries of one audit in parallel until its deadline, and counts them. Thread-safe.</summary>
internal sealed class AuditQueries(CancellationToken deadline) : IDisposable
{
    /// <summary>The limit on concurrent queries, across all endpoints and tenants. A single Loki runs four queries at a
    /// time by default, and the other four hide the round-trip time.</summary>
    public const int ParallelMax = 8;

    private readonly SemaphoreSlim _slots = new(ParallelMax);
    private int _planned;
    private int _done;

    /// <summary>The number of queries planned so far. It grows when counts differ, because the lines of those hours are
    /// then read.</summary>
    public int Planned => Volatile.Read(ref _planned);

    public int Done => Volatile.Read(ref _done);

    /// <returns>False if the deadline passed before all queries had finished.</returns>
    public async Task<bool> TryRunAsync<T>(
        IReadOnlyList<T> items, Func<T, CancellationToken, ValueTask> query, CancellationToken cancel)
    {
        if (items.Count == 0) return true;
        Interlocked.Add(ref _planned, items.Count);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, deadline);
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelMax, CancellationToken = either.Token };
        try
        {
            await Parallel.ForEachAsync(items, options, RunAsync);
            return true;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            return false;
        }

        async ValueTask RunAsync(T item, CancellationToken token)
        {
            await _slots.WaitAsync(token);
            try
            {
                await query(item, token);
                Interlocked.Increment(ref _done);
            }
            finally
            {
                _slots.Release();
            }
        }
    }

    public void Dispose() => _slots.Dispose();
}
