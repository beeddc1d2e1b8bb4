using System.Diagnostics;

namespace Weir.Routing.Foundation.Loops;

/// <summary>An asynchronous semaphore that limits both the total bytes and the number of items in flight. Callers whose
/// item does not fit wait in a queue.</summary>
/// <remarks>An item that is larger than the limit is admitted alone, so that it does not wait for ever.</remarks>
internal sealed class ByteGate(long bytesMax, int countMax)
{
    private readonly Lock _gate = new();
    private readonly Queue<(TaskCompletionSource Admitted, int Bytes)> _waiting = new();
    private long _bytesMax = bytesMax;
    private long _bytes;
    private int _count;
    private bool _isLifted;

    public long Bytes
    {
        get
        {
            lock (_gate) return _bytes;
        }
    }

    /// <summary>Less than a quarter of the limit is in use.</summary>
    public bool IsMostlyFree
    {
        get
        {
            lock (_gate) return _bytes < _bytesMax / 4;
        }
    }

    /// <summary>Whether any caller is waiting for room.</summary>
    public bool HasWaiting
    {
        get
        {
            lock (_gate) return _waiting.Count > 0;
        }
    }

    /// <summary>Changes the limit on bytes. Items that were already admitted are not affected.</summary>
    public void Resize(long bytesMax)
    {
        lock (_gate)
        {
            _bytesMax = bytesMax;
            Admit();
        }
    }

    /// <summary>With true, admits all callers even beyond the limits. With false, applies the limits again.</summary>
    public void Lift(bool isLifted)
    {
        lock (_gate)
        {
            _isLifted = isLifted;
            Admit();
        }
    }

    public bool TryEnter(int bytes)
    {
        lock (_gate)
        {
            if (_waiting.Count > 0 || !Fits(bytes)) return false;
            Enter(bytes);
            return true;
        }
    }

    /// <exception cref="OperationCanceledException">The wait was cancelled, and the item was not admitted.</exception>
    public async ValueTask EnterAsync(int bytes, CancellationToken cancel)
    {
        TaskCompletionSource admitted;
        lock (_gate)
        {
            cancel.ThrowIfCancellationRequested();
            if (_waiting.Count == 0 && Fits(bytes))
            {
                Enter(bytes);
                return;
            }

            admitted = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Enqueue((admitted, bytes));
        }

        await using var stopped = cancel.UnsafeRegister(
            static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), admitted);
        await admitted.Task;
    }

    public void Exit(int bytes)
    {
        lock (_gate)
        {
            _bytes -= bytes;
            _count--;
            Debug.Assert(_bytes >= 0 && _count >= 0, "more left than entered");
            Admit();
        }
    }

    private bool Fits(int bytes) =>
        _isLifted || _count == 0 || (_bytes + bytes <= _bytesMax && _count < countMax);

    private void Enter(int bytes)
    {
        _bytes += bytes;
        _count++;
    }

    private void Admit()
    {
        while (_waiting.TryPeek(out var first))
        {
            if (first.Admitted.Task.IsCompleted) // the caller gave up
            {
                _waiting.Dequeue();
                continue;
            }

            if (!Fits(first.Bytes)) return;
            _waiting.Dequeue();
            if (first.Admitted.TrySetResult()) Enter(first.Bytes);
        }
    }
}
