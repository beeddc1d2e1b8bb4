using Akka.Actor;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using Weir.Node.OperatingSystem.Actors;
using Weir.Support;

namespace Weir.Node.Tests.OperatingSystem.Actors;

public sealed class TimerSchedulerTests : TestKit
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();

    [Fact]
    public async Task A_message_comes_when_it_is_due_also_beyond_the_reach_of_a_timer()
    {
        using var scheduler = Create();
        var start = scheduler.MonotonicClock;

        ((IScheduler)scheduler).ScheduleTellOnce(TimeSpan.FromDays(55), TestActor, "due", ActorRefs.NoSender);
        _time.Advance(await _time.ArmedAsync());
        _time.Advance(await _time.ArmedAsync().WaitAsync(Signals.Patience));

        await ExpectMsgAsync("due", Signals.Patience);
        Assert.Equal(TimeSpan.FromDays(55), scheduler.MonotonicClock - start);
    }

    [Fact]
    public async Task A_distant_action_leaves_no_timer_when_the_actor_system_ends()
    {
        using (var scheduler = Create())
        {
            ((IScheduler)scheduler).Advanced.ScheduleOnce(TimeSpan.FromDays(55), () => TestActor.Tell("due"));
            Assert.NotNull(_time.NextDue);
        }

        await AwaitConditionAsync(() => Task.FromResult(_time.NextDue is null), Signals.Patience);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public async Task An_action_repeats_after_a_fault_and_leaves_no_timer_when_it_is_cancelled()
    {
        using var scheduler = Create();
        var runs = 0;
        var repeating = ((IScheduler)scheduler).Advanced.ScheduleRepeatedlyCancelable(Second, Second * 2, () =>
        {
            TestActor.Tell(++runs);
            throw new InvalidDataException("poison");
        });

        _time.Advance(await _time.ArmedAsync());
        await ExpectMsgAsync(1, Signals.Patience);
        var interval = await _time.ArmedAsync().WaitAsync(Signals.Patience);
        _time.Advance(interval);
        await ExpectMsgAsync(2, Signals.Patience);
        await _time.ArmedAsync().WaitAsync(Signals.Patience);
        repeating.Cancel();

        Assert.Equal(Second * 2, interval);
        await AwaitConditionAsync(() => Task.FromResult(_time.NextDue is null), Signals.Patience);
    }

    private TimerScheduler Create() => new(Config.Empty, Akka.Event.NoLogger.Instance) { Time = _time };
}
