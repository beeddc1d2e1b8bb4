using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>An Akka scheduler that uses the timers of a <see cref="TimeProvider"/>. Akka's default scheduler ticks a
/// hundred times a second, even when nothing is due.</summary>
internal sealed class TimerScheduler(Config settings, ILoggingAdapter log) : SchedulerBase(settings, log), IDisposable
{
    // Longer delays are split into steps, because timers accept at most 49 days.
    private static readonly TimeSpan StepMax = TimeSpan.FromDays(30);

    private readonly CancellationTokenSource _disposed = new();

    /// <summary>The clock. It is set after construction, because Akka creates its scheduler by name.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    public override TimeSpan MonotonicClock => Time.GetElapsedTime(0);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => Time.GetUtcNow();

    /// <summary>Stops the repeating tasks. One-time tasks still run, because Akka's dispatchers use them to end their
    /// threads.</summary>
    /// <remarks>A one-time task with a delay of more than 30 days and no cancellation of its own is cancelled too, so
    /// that it does not keep the terminated actor system in memory.</remarks>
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

    /// <param name="interval">Null to run the action only once.</param>
    private async Task RunAsync(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        var cancel = cancelable?.Token ?? (delay > StepMax ? _disposed.Token : CancellationToken.None);
        for (var left = delay; ;)
        {
            // Rounds up, because timers count whole milliseconds and nothing may run early. Yielding moves the work off
            // the calling actor.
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
