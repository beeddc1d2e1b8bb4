using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Process;

/// <summary>The clock by which the held lines of one source time out. It measures how long the source has been silent:
/// it advances during the gaps between the source's calls to its inlet, but not while Weir itself is delayed by
/// scheduling, the CPU or backpressure. A source that is never idle advances it a little with each line.</summary>
/// <remarks>All times are nanoseconds, and <c>elapsed</c> is a reading of the monotonic clock.</remarks>
internal sealed class SilenceClock
{
    /// <summary>The longest gap between calls that counts as silence. An idle source calls every second, so a longer
    /// gap means that it was delayed, and input may have been waiting.</summary>
    private const long GapMax = UnixNanoseconds.PerSecond * 5 / 4;

    /// <summary>The most that one line advances the clock while the source is never idle: 0.1 ms. A held line with a
    /// timeout of 3 s therefore times out after 30,000 lines of other streams, however long backpressure delays those
    /// lines.</summary>
    private const long LineTimeMax = UnixNanoseconds.PerSecond / 10_000;

    private long _batchAt;
    private long _returnedAt;
    // a long gap between calls; it counts as silence only if the source is still idle at its next call
    private long _unconfirmed;
    private bool _wasIdle;

    public long Now { get; private set; }

    public void NoteBatch(long elapsed, int lines)
    {
        var gap = elapsed - _returnedAt;
        var busy = Math.Min(elapsed - _batchAt, lines * LineTimeMax);
        Now += Math.Max(gap <= GapMax ? gap : 0, busy);
        _batchAt = elapsed;
        NoteBlocked();
    }

    /// <summary>Reports that the source has nothing to read.</summary>
    public void NoteIdle(long elapsed)
    {
        var gap = elapsed - _returnedAt;
        Now += _unconfirmed + (gap <= GapMax ? gap : 0);
        _unconfirmed = gap > GapMax && _wasIdle ? gap : 0;
        _wasIdle = true;
    }

    /// <summary>Reports that the source was blocked, so the time since its last call does not count as
    /// silence.</summary>
    public void NoteBlocked()
    {
        _unconfirmed = 0;
        _wasIdle = false;
    }

    /// <summary>Records the time at which a call returns to the source.</summary>
    public void NoteReturn(long elapsed) => _returnedAt = elapsed;
}
