using Weir.Protocol.Time;

namespace Weir.Routing.Pipeline.Process;

/// <summary>The clock of one source by which held lines time out. It runs between the source's calls, and stands still
/// while Weir waits for its turn, for the CPU or for room.</summary>
/// <remarks>All times are nanoseconds, and <c>elapsed</c> is a reading of the monotonic clock.</remarks>
internal sealed class SilenceClock
{
    /// <summary>An idle source calls every second. In a longer gap it was held up, and input may have waited.</summary>
    private const long GapMax = UnixNanoseconds.PerSecond * 5 / 4;

    /// <summary>The most that a line counts for while the source is never idle. So the lines of other streams end a
    /// wait of 3 s after 30,000 of them, however long they are under backpressure.</summary>
    private const long LineTimeMax = UnixNanoseconds.PerSecond / 10_000;

    private long _batchAt;
    private long _returnedAt;
    private long _unconfirmed; // a long gap, which counts if the source is still idle at its next call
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

    /// <summary>The source has nothing to read.</summary>
    public void NoteIdle(long elapsed)
    {
        var gap = elapsed - _returnedAt;
        Now += _unconfirmed + (gap <= GapMax ? gap : 0);
        _unconfirmed = gap > GapMax && _wasIdle ? gap : 0;
        _wasIdle = true;
    }

    /// <summary>The time since the last call says nothing about the source's input.</summary>
    public void NoteBlocked()
    {
        _unconfirmed = 0;
        _wasIdle = false;
    }

    /// <summary>A call returns to the source.</summary>
    public void NoteReturn(long elapsed) => _returnedAt = elapsed;
}
