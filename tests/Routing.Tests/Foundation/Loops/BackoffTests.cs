using Weir.Routing.Foundation.Loops;

namespace Weir.Routing.Tests.Foundation.Loops;

public sealed class BackoffTests
{
    private static readonly Backoff Retries = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5));

    [Fact]
    public void The_delay_doubles_up_to_the_longest()
    {
        Assert.Equal([1, 2, 4, 5, 5], new[] { 1, 2, 3, 4, int.MaxValue }
            .Select(failures => Retries.Delay(failures).TotalSeconds));
    }

    [Fact]
    public void Jitter_leaves_between_a_tenth_and_all_of_it()
    {
        var random = new Random(1);

        var delays = Enumerable.Range(0, 1000).Select(_ => Retries.Delay(3, random).TotalSeconds).ToList();

        Assert.InRange(delays.Min(), 0.4, 0.5);
        Assert.InRange(delays.Max(), 3.9, 4);
    }
}
