namespace Weir.Routing.Delivery.Committing;

/// <summary>A gate at which callers wait while it is down (closed). For example, it holds back new batches while all
/// builders seal for one commit.</summary>
internal sealed class PauseGate(bool isDown = false)
{
    private readonly Lock _gate = new();
    private readonly List<TaskCompletionSource> _waiting = [];
    private bool _isDown = isDown;

    public void Lower()
    {
        lock (_gate) _isDown = true;
    }

    public void Raise()
    {
        lock (_gate)
        {
            _isDown = false;
            foreach (var waiting in _waiting) waiting.TrySetResult();
            _waiting.Clear();
        }
    }

    /// <summary>Waits until the gate is raised. Returns at once if it is up.</summary>
    public async ValueTask PassAsync(CancellationToken cancel)
    {
        TaskCompletionSource raised;
        lock (_gate)
        {
            if (!_isDown) return;
            raised = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Add(raised);
        }

        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), raised);
        await raised.Task;
    }
}
