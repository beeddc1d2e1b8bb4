using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Counts the inlets of a <c>loki.process</c> that hold lines. When a reload removes the component, they
/// release these lines before the components downstream stop. Thread-safe.</summary>
internal sealed class HoldingInlets
{
    /// <summary>The longest wait for the inlets to release their lines. An idle source calls its inlet within a second,
    /// and a source under backpressure must not hold up the reload.</summary>
    private static readonly TimeSpan CloseMax = TimeSpan.FromSeconds(5);

    private readonly Signal _emptied = new();
    private int _count;
    private volatile bool _isClosed;

    /// <summary>Whether the component is being removed. Inlets then release all lines at their next call.</summary>
    public bool IsClosed => _isClosed;

    public void Add() => Interlocked.Increment(ref _count);

    public void Remove()
    {
        if (Interlocked.Decrement(ref _count) == 0) _emptied.Set();
    }

    public async ValueTask CloseAsync(TimeProvider time)
    {
        _isClosed = true;
        var started = time.GetTimestamp();
        while (Volatile.Read(ref _count) > 0)
        {
            var left = CloseMax - time.GetElapsedTime(started);
            if (left <= TimeSpan.Zero || !await _emptied.WaitAsync(left, time, CancellationToken.None)) return;
        }
    }
}
