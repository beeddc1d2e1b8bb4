using Weir.Node.Collect.Metrics.Scraping;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

public sealed class TargetPageTests
{
    [Fact]
    public void A_page_takes_no_buffer_before_the_target_answers()
    {
        // The pool has no buffer of this size, so one would count as allocated.
        var bytes = Allocations.CountBytes(() => new TargetPage(expected: 40 << 20).Dispose());

        Assert.InRange(bytes, 0, 1024);
    }

    [Fact]
    public void The_first_buffer_has_the_expected_size()
    {
        using var page = new TargetPage(expected: 100_000);

        Assert.InRange(page.GetMemory().Length, 100_000, 200_000);
    }
}
