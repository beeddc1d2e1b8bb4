namespace Weir.Routing.PipelineTests;

/// <summary>A simulated clock. It moves only when <see cref="Advance"/> is called or a timer is created. Creating a
/// timer moves the clock to the timer's due time, and fires the timer at once.</summary>
internal sealed class TestClock(long nanoseconds) : TimeProvider
{
    private long _ticks = nanoseconds / TimeSpan.NanosecondsPerTick;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddTicks(Volatile.Read(ref _ticks));

    public override long GetTimestamp() => Volatile.Read(ref _ticks) - nanoseconds / TimeSpan.NanosecondsPerTick;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime == Timeout.InfiniteTimeSpan) return new Timer();
        Interlocked.Add(ref _ticks, dueTime.Ticks);
        ThreadPool.QueueUserWorkItem(_ => callback(state));
        return new Timer();
    }

    private sealed class Timer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => true;

        public void Dispose()
        {
            // There is nothing to cancel, because the timer has already fired or never will.
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
