namespace Weir.Node.Tests.Collect.Metrics.Monitors;

/// <summary>Real time in which every pause is short, and no deadline ever comes: scrapes at a short interval succeed
/// on a slow machine too.</summary>
internal sealed class HurriedTime : TimeProvider
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(15);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        base.CreateTimer(callback, state,
            state is CancellationTokenSource ? Timeout.InfiniteTimeSpan : dueTime > PauseMax ? PauseMax : dueTime,
            period);
}
