using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Tests.Foundation.Loops;

public sealed class CommonPeriodTests
{
    [Theory]
    [InlineData(0, 10_000)]
    [InlineData(7_000, 3_000)]
    [InlineData(9_990, 10_010)] // a timer fired too early
    public void Loops_that_begin_at_any_time_wake_together(int passed, int rest)
    {
        var time = new ManualTime();
        time.Advance(TimeSpan.FromMilliseconds(passed));

        Assert.Equal(TimeSpan.FromMilliseconds(rest), CommonPeriod.Rest(TimeSpan.FromSeconds(10), time));
    }

    [Fact]
    public void A_wait_without_end_stays_one() =>
        Assert.Equal(Timeout.InfiniteTimeSpan, CommonPeriod.Rest(Timeout.InfiniteTimeSpan, new ManualTime()));
}
