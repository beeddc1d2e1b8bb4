using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Pipeline.Stages;

namespace Weir.Routing.Pipeline.Process;

/// <summary>Derives the <see cref="SourceActivity"/> of one source from the gaps between its calls to an inlet. Time
/// inside a call is backpressure, and does not count as waiting.</summary>
/// <remarks>Unlike <see cref="SilenceClock"/>, it needs no calls from an idle source, so it cannot tell a long gap from
/// a delay. All times are nanoseconds, and <c>elapsed</c> is a reading of the monotonic clock.</remarks>
internal sealed class ActivityMeter
{
    /// <summary>A shorter gap is the time that the source takes to read its next batch.</summary>
    private const long WaitMin = 20 * UnixNanoseconds.PerMillisecond;

    /// <summary>A source that has not waited for this long lags behind its input.</summary>
    private const long BusyMax = 5 * UnixNanoseconds.PerSecond;

    private long? _returnedAt;
    private long _waitedAt;

    public SourceActivity Current { get; private set; }

    public void NoteBatch(LogBatch batch, long elapsed)
    {
        if (batch.Checkpoint?.HasOldLines == true)
        {
            Current = Current with { IsBacklog = true };
            return;
        }

        NoteCall(elapsed);
        Current = Current with { IsBacklog = elapsed - _waitedAt > BusyMax };
    }

    /// <summary>Reports a call, which may have no lines.</summary>
    public void NoteCall(long elapsed)
    {
        var gap = elapsed - _returnedAt;
        if (gap < WaitMin) return;
        _waitedAt = elapsed;
        Current = Current with { Waited = Current.Waited + gap.GetValueOrDefault() };
    }

    /// <summary>Records the time at which a call returns to the source.</summary>
    public void NoteReturn(long elapsed) => _returnedAt = elapsed;
}
