using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Estimates how long the lines of a batch have accumulated while Weir paused between two reads of the
/// source.</summary>
/// <remarks>All times are nanoseconds.</remarks>
internal sealed class ReadPause
{
    /// <summary>The longest gap that counts fully as a pause. It covers the longest regular pause, which is 560 ms for
    /// a file, and a late wakeup.</summary>
    public const long LengthMax = UnixNanoseconds.PerSecond * 3 / 4;

    /// <summary>The longest gap between two batches after which lines may still have waited to be read. A connection
    /// that falls silent is polled every <see cref="ReadTick.Interval"/> for three more seconds, so a gap between
    /// <see cref="LengthMax"/> and this counts as a pause of one such interval. After a longer gap, new lines are read
    /// at once, so the pause is 0.</summary>
    public const long QuietTime = UnixNanoseconds.PerSecond * 7 / 2;

    private long? _readAt;

    /// <summary>The pause before the last batch.</summary>
    public long Length { get; private set; }

    /// <param name="elapsed">A reading of the monotonic clock.</param>
    public void NoteBatch(LogBatch batch, long elapsed)
    {
        Length = 0;
        // There is no pause for an empty batch, or for a sender that waits for its response, whose lines are read at
        // once.
        if (batch.Count == 0 || batch.Checkpoint is { IsAwaited: true }) return;
        var gap = elapsed - _readAt ?? long.MaxValue;
        _readAt = elapsed;
        if (gap <= LengthMax) Length = gap;
        else if (gap <= QuietTime) Length = UnixNanoseconds.Of(ReadTick.Interval);
    }
}
