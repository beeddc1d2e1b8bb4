namespace Weir.Routing.Foundation.Loops;

/// <summary>Wakes all callers that are waiting for a change. Thread-safe.</summary>
public sealed class ChangeSignal
{
    private readonly Lock _gate = new();
    private readonly List<TaskCompletionSource> _waiters = [];
    private long _version;

    /// <summary>The number of changes so far. Read it before you read the state, and pass it to
    /// <see cref="WaitAsync"/>.</summary>
    public long Version
    {
        get
        {
            lock (_gate) return _version;
        }
    }

    public void Set()
    {
        TaskCompletionSource[] waiters;
        lock (_gate)
        {
            _version++;
            waiters = [.. _waiters];
            _waiters.Clear();
        }

        foreach (var waiter in waiters) waiter.TrySetResult();
    }

    /// <summary>Returns when there was a change after <paramref name="seen"/>.</summary>
    public async ValueTask WaitAsync(long seen, CancellationToken cancel)
    {
        // Cancel through the awaited task itself, so that the caller resumes in its own synchronization context, which
        // simulation tests need.
        var waiter = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            cancel.ThrowIfCancellationRequested();
            if (_version != seen) return;
            _waiters.Add(waiter);
        }

        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), waiter);
        try
        {
            await waiter.Task;
        }
        finally
        {
            lock (_gate) _waiters.Remove(waiter);
        }
    }
}
