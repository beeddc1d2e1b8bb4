using Weir.Node.Fleet.Cluster.Writers;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.Cluster.Writers;

public sealed class JournalHealthTests
{
    private static readonly TimeSpan Pause = 0.75 * JournalHealth.StallMax;

    private readonly ManualTime _time = new();
    private readonly JournalHealth _health;

    public JournalHealthTests()
    {
        _health = new JournalHealth(new("path", "decisions.db"), new(new RecordingLog(), new()), _time);
        _health.NoteRecoveryStarted();
    }

    [Fact]
    public void A_slow_recovery_that_progresses_is_no_failure()
    {
        for (var i = 0; i < 10; i++)
        {
            _time.Advance(Pause);
            _health.NoteProgress();
        }

        Assert.False(_health.Tried.IsCompleted);
        _health.NoteRecovered(isComplete: true);
        _time.Advance(2 * Pause);
        Assert.Null(_health.Trouble);
        Assert.True(_health.HasRecovered);
    }

    [Fact]
    public void Attempts_that_time_out_are_a_failure_after_a_minute_in_all()
    {
        _time.Advance(Pause);
        _health.NoteRecoveryFailure(new IOException("while reading", new TimeoutException()));
        _health.NoteRecoveryStarted();
        Assert.False(_health.Tried.IsCompleted);

        _time.Advance(Pause);

        Assert.Equal(FleetFaults.DatabaseFailing.Code, _health.Trouble?.Code);
        Assert.True(_health.Tried.IsCompleted);
        Assert.False(_health.HasRecovered);
    }
}
