using Weir.Node.Deliver.Store;

namespace Weir.Node.Tests.Deliver.Store;

public sealed class SlidingWindowTests
{
    [Fact]
    public void Every_window_has_the_figures_of_a_direct_computation()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            double[] values = [.. Enumerable.Range(0, random.Next(1, 200)).Select(_ => random.Next(-40, 40) / 4.0)];
            var window = new SlidingWindow(values);
            var quantiles = new SlidingQuantile(values);
            for (int first = 0, end = 1; end <= values.Length; end += random.Next(6))
            {
                first = Math.Min(first + random.Next(seed % 12 + 1), end - 1);
                var quantile = random.Next(11) / 10.0;

                var summary = window.MoveTo(first, end);

                var sorted = values[first..end].Order().ToArray();
                var mean = sorted.Average();
                var rank = quantile * (sorted.Length - 1);
                var expected = double.Lerp(sorted[(int)rank], sorted[(int)Math.Ceiling(rank)], rank % 1);
                Assert.Equal(
                    (sorted.Length, sorted.Sum(), sorted[0], sorted[^1]),
                    (summary.Count, summary.Sum, summary.Min, summary.Max));
                Assert.Equal(sorted.Sum(value => (value - mean) * (value - mean)), summary.Squares, 1e-6);
                Assert.Equal(expected, quantiles.MoveTo(first, end, quantile), 1e-9);
            }
        }
    }

    [Theory]
    [InlineData(1e300)]
    [InlineData(double.NaN)]
    public void A_number_leaves_nothing_behind_when_it_leaves_the_window(double first)
    {
        var window = new SlidingWindow(new[] { first, 1, 2 });
        window.MoveTo(0, 3);

        var summary = window.MoveTo(1, 3);

        Assert.Equal((3, 0.5), (summary.Sum, summary.Squares));
    }
}
