using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Weir.Node.Platform.Actors;

/// <summary>Akka's scheduler on the timers of a <see cref="TimeProvider"/>. Akka's own ticks a hundred times a second,
/// also while nothing is due.</summary>
internal sealed class TimerScheduler(Config settings, ILoggingAdapter log) : SchedulerBase(settings, log), IDisposable
{
    // Timers take no more than 49 days.
    private static readonly TimeSpan StepMax = TimeSpan.FromDays(30);

    private readonly CancellationTokenSource _disposed = new();

    /// <summary>Akka makes its scheduler by name, so the clock comes afterwards.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    public override TimeSpan MonotonicClock => Time.GetElapsedTime(0);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => Time.GetUtcNow();

    /// <summary>Ends what repeats. What is due once still runs, because dispatchers end their threads that way, unless
    /// it would keep the ended actor system in memory for more than a month.</summary>
    public void Dispose() => _disposed.Cancel();

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        _ = RunAsync(delay, null, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender,
        ICancelable cancelable) =>
        _ = RunAsync(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        _ = RunAsync(delay, null, action, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        _ = RunAsync(delay, null, action.Run, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        _ = RunAsync(initialDelay, interval, action, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        _ = RunAsync(initialDelay, interval, action.Run, cancelable);

    /// <param name="interval">Null: once.</param>
    private async Task RunAsync(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        var cancel = cancelable?.Token ?? (delay > StepMax ? _disposed.Token : CancellationToken.None);
        for (var left = delay; ;)
        {
            // Timers count whole milliseconds, and nothing may come early. Yielding leaves the caller's actor.
            var step = TimeSpan.FromMilliseconds(Math.Ceiling((left < StepMax ? left : StepMax).TotalMilliseconds));
            await Task.Delay(step, Time, cancel)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            if (cancel.IsCancellationRequested || (_disposed.IsCancellationRequested && interval is not null)) return;
            if ((left -= step) > TimeSpan.Zero) continue;
            try
            {
                action();
            }
            catch (Exception fault)
            {
                Log.Error(fault, "a scheduled action failed");
            }

            if (interval is null) return;
            left = interval.Value;
        }
    }
}
