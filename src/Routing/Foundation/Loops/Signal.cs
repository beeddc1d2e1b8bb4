namespace Weir.Routing.Foundation.Loops;

/// <summary>An auto-reset event that wakes one loop. If the loop is not waiting, the signal stays set. Setting it twice
/// wakes the loop once.</summary>
public sealed class Signal
{
    private readonly Lock _gate = new();
    private TaskCompletionSource<bool>? _waiter;
    private bool _isSet;

    public void Set()
    {
        lock (_gate)
        {
            if (_waiter is { } waiter && waiter.TrySetResult(true)) _waiter = null;
            else _isSet = true;
        }
    }

    /// <summary>Waits until the signal is set, and resets it.</summary>
    public ValueTask WaitAsync(CancellationToken cancel) =>
        new(WaitAsync(Timeout.InfiniteTimeSpan, TimeProvider.System, cancel).AsTask());

    /// <returns>False if the timeout expired.</returns>
    public async ValueTask<bool> WaitAsync(TimeSpan longest, TimeProvider time, CancellationToken cancel)
    {
        // Let the timeout and the cancellation complete the awaited task itself, so that the caller resumes in its own
        // synchronization context. Simulation tests need that to order all steps.
        TaskCompletionSource<bool> waiter;
        lock (_gate)
        {
            cancel.ThrowIfCancellationRequested();
            if (_isSet)
            {
                _isSet = false;
                return true;
            }

            _waiter = waiter = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource<bool>)state!).TrySetCanceled(token), waiter);
        if (longest == Timeout.InfiniteTimeSpan) return await waiter.Task;

        // Round up, because timers count whole milliseconds, and a loop that waits for less than one would spin.
        await using var timer = time.CreateTimer(
            static state => ((TaskCompletionSource<bool>)state!).TrySetResult(false),
            waiter, TimeSpan.FromMilliseconds(Math.Ceiling(longest.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
        return await waiter.Task;
    }
}
