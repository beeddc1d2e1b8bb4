namespace Weir.Support;

/// <summary>A clock that runs like the system's, and that a test can also move forward. Real sockets and files work
/// with it, while minutes pass in a moment.</summary>
public sealed class SkippingTime : TimeProvider
{
    private readonly HashSet<SkippingTimer> _armed = [];
    private long _skippedTicks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Volatile.Read(ref _skippedTicks));

    public override long GetTimestamp() => System.GetElapsedTime(0).Ticks + Volatile.Read(ref _skippedTicks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new SkippingTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Timers that become due fire once, on the thread pool.</summary>
    public void Skip(TimeSpan by)
    {
        lock (_armed)
        {
            Interlocked.Add(ref _skippedTicks, by.Ticks);
            foreach (var timer in _armed) timer.Schedule();
        }
    }

    private sealed class SkippingTimer(SkippingTime time, Action callback) : ITimer
    {
        private ITimer? _real;
        private TimeSpan _period;
        private long _due;
        private bool _isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (time._armed)
            {
                time._armed.Remove(this);
                if (_isDisposed || dueTime == Timeout.InfiniteTimeSpan) return !_isDisposed;
                (_due, _period) = (time.GetTimestamp() + dueTime.Ticks, period);
                time._armed.Add(this);
                Schedule();
                return true;
            }
        }

        public void Schedule()
        {
            _real ??= System.CreateTimer(_ => Fire(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            var left = Math.Ceiling(TimeSpan.FromTicks(_due - time.GetTimestamp()).TotalMilliseconds);
            _real.Change(TimeSpan.FromMilliseconds(Math.Max(left, 0)), Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            lock (time._armed)
            {
                _isDisposed = true;
                time._armed.Remove(this);
                _real?.Dispose();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire()
        {
            lock (time._armed)
            {
                if (!time._armed.Contains(this)) return;
                if (time.GetTimestamp() < _due)
                {
                    Schedule();
                    return;
                }

                Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
            }

            callback();
        }
    }
}
