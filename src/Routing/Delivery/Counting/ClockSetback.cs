namespace Weir.Routing.Delivery.Counting;

/// <summary>Reads the wall clock, and notices when it was set or the machine was suspended. Not thread-safe.</summary>
internal sealed class ClockSetback(TimeProvider time)
{
    /// <summary>The smallest clock step that is reported. A smaller step moves a window by at most two
    /// buckets.</summary>
    private const long StepMsMin = 2000;

    /// <summary>The longest allowed pause between reading the monotonic and the wall clock. A longer one could look
    /// like a clock step.</summary>
    private const long PauseMsMax = 500;

    private long _wallMs = time.GetUtcNow().ToUnixTimeMilliseconds();
    private long _timestamp = time.GetTimestamp();

    /// <param name="stepMs">How far the clock was set since the last call; usually 0.</param>
    /// <returns>Milliseconds since the epoch.</returns>
    public long Read(out long stepMs)
    {
        long timestamp, wallMs;
        do
        {
            timestamp = time.GetTimestamp();
            wallMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        }
        while (time.GetElapsedTime(timestamp).TotalMilliseconds > PauseMsMax);

        var difference = wallMs - _wallMs - (long)time.GetElapsedTime(_timestamp, timestamp).TotalMilliseconds;
        stepMs = Math.Abs(difference) >= StepMsMin ? difference : 0;
        _wallMs = wallMs;
        _timestamp = timestamp;
        return wallMs;
    }
}
