using System.Collections.Concurrent;

namespace Weir.Node.Tests.Application.Wiring;

/// <summary>Real time in which waits of more than two seconds never end. So a test with a short duration cannot pass
/// by the default of that argument, and needs no look at the clock.</summary>
internal sealed class ShortTime : TimeProvider
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<TimeSpan, bool> _asked = new();

    /// <summary>Of all waits that were begun.</summary>
    public TimeSpan Longest => _asked.Keys.DefaultIfEmpty().Max();

    /// <summary>Whether somebody has begun a wait of that length.</summary>
    public bool WasAsked(int milliseconds) => _asked.ContainsKey(TimeSpan.FromMilliseconds(milliseconds));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new ShortTimer(this, base.CreateTimer(callback, state, Take(dueTime), Take(period)));

    private TimeSpan Take(TimeSpan wait)
    {
        _asked[wait] = true;
        return wait > WaitMax ? Timeout.InfiniteTimeSpan : wait;
    }

    private sealed class ShortTimer(ShortTime time, ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(time.Take(dueTime), time.Take(period));

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
