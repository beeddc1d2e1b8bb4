using Weir.Node.Watch.Services;

namespace Weir.Node.Tests.Watch.Services;

public sealed class SlidingCountsTests
{
    private const int Buckets = ServiceLimits.TrendBuckets;

    [Theory]
    [InlineData(2)]
    [InlineData(Buckets / 2)]
    [InlineData(2 * Buckets)]
    public void The_buckets_equal_a_full_history_across_pauses(int pauseMax)
    {
        var random = new Random(pauseMax);
        var counts = new SlidingCounts(TimeSpan.FromMinutes(Buckets));
        var history = new Dictionary<int, long>();

        for (var minute = 0; minute < 2000; minute += random.Next(pauseMax))
        {
            var now = TimeSpan.FromMinutes(minute);
            var expected = Enumerable.Range(minute - Buckets + 1, Buckets).Select(at => history.GetValueOrDefault(at));
            Assert.Equal(expected, counts.Read(now));

            var count = random.Next(3);
            counts.Add(now, count);
            history[minute] = history.GetValueOrDefault(minute) + count;
        }
    }
}
