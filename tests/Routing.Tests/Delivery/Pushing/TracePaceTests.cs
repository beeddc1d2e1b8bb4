using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Backends.Tempo;
using Weir.Support;

namespace Weir.Routing.Tests.Delivery.Pushing;

/// <summary>Each pace is new, as after a restart. A trace has one byte.</summary>
public sealed class TracePaceTests
{
    private const int Request = 100;

    [Theory]
    [InlineData(2000, 10, true, false, 5, 45)] // a busy relay catches up
    [InlineData(2000, 10, false, false, 5, 45)]
    [InlineData(2000, 3600, true, false, 3500, 3700)] // at twice its input
    [InlineData(1, 3600, true, false, 150, 170)] // 20 a second after the first 500
    [InlineData(1, 3600, true, true, 4, 8)]
    [InlineData(1, 3600, false, false, 4, 8)]
    [InlineData(100, 3600, true, false, 880, 920)] // no more than 500 a second
    [InlineData(0.1, 3600, true, false, 0, 1)]
    public void A_backlog_drains_in_the_time_that_its_input_allows(
        double input, int outage, bool isLocal, bool isConfigured, int secondsMin, int secondsMax)
    {
        var time = new ManualTime();
        var pace = new TracePace(time);
        var seconds = 0.0;

        for (var sent = 0L; seconds <= secondsMax; sent += Request)
        {
            var waiting = (long)(input * (outage + seconds)) - sent;
            var backlog = new SourceBacklog("a", waiting, TimeSpan.FromSeconds(waiting / input))
            {
                AddedBytes = (long)(input * seconds), IsLocal = isLocal,
            };
            if (waiting <= 0 || !pace.Observe([backlog])) break;
            var (wait, _) = pace.Reserve(Request, bytesPerTrace: 1, new PaceSetting(500, isConfigured));
            time.Advance(wait);
            seconds += wait.TotalSeconds;
            pace.NoteAccepted([backlog], Request, isWeir: false);
        }

        Assert.InRange(seconds, secondsMin, secondsMax);
    }

    [Theory]
    [InlineData(2000, false)]
    [InlineData(2001, true)]
    public void A_backlog_of_over_2000_traces_is_unverified(int traces, bool isLarge)
    {
        var pace = new TracePace(new ManualTime());

        pace.Observe([new SourceBacklog("a", traces, TimeSpan.FromMinutes(1))]);

        Assert.Equal(isLarge, pace.IsBacklogLarge(bytesPerTrace: 1));
    }

    [Theory]
    [InlineData(5, 500)]
    [InlineData(2998, 20)] // a slow sender still leaves room for others
    public void A_night_in_which_the_node_was_stopped_does_not_lower_the_pace(int eveningSeconds, double rate)
    {
        var time = new ManualTime();
        var marks = new AgeMarks(time);

        marks.AddStored(1, time.GetUtcNow().AddHours(-14), TimeSpan.FromSeconds(eveningSeconds));
        time.Advance(TimeSpan.FromSeconds(2));
        marks.Add(2);

        Assert.Equal(rate, GetRate(marks, time), precision: 1);
    }

    [Fact]
    public void The_silence_after_the_last_trace_does_not_lower_the_pace()
    {
        var time = new ManualTime();
        var marks = new AgeMarks(time);

        marks.Add(1);
        time.Advance(TimeSpan.FromSeconds(300));
        marks.Add(2);
        time.Advance(TimeSpan.FromHours(14));

        Assert.Equal(200, GetRate(marks, time), precision: 1);
    }

    private static double GetRate(AgeMarks marks, ManualTime time)
    {
        var pace = new TracePace(time);
        var backlog = new SourceBacklog("a", 3000, marks.AgeAfter(0))
        {
            AddedBytes = 0, IsLocal = true, InputTime = marks.InputTime,
        };
        pace.Observe([backlog]);
        return pace.GetRate(bytesPerTrace: 1, new PaceSetting(500, IsConfigured: false));
    }
}
