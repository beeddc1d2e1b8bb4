using Weir.Node.Collect.Metrics.Scraping;
using Weir.Routing.Foundation.Memory;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

public sealed class TargetPageTests
{
    private const int Mebibyte = 1024 * 1024;

    private readonly PageMemory _memory = new(roomBytes: 16 * Mebibyte);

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

    [Theory]
    [InlineData(4 * Mebibyte, TargetPage.BytesMax, true, true)]
    [InlineData(4 * Mebibyte + 1, TargetPage.BytesMax, false, true)]
    [InlineData(1000, 1000, true, false)]
    [InlineData(1001, 1000, false, false)]
    public async Task A_response_is_limited_by_its_setting_and_by_the_memory(
        int bytes, long setting, bool fits, bool isLowered)
    {
        using var page = new TargetPage { Memory = _memory };

        Assert.Equal(fits, await ReadAsync(page, bytes, setting));
        Assert.Equal(isLowered, page.Limit.IsLowered);
    }

    [Fact]
    public async Task Responses_at_the_same_time_share_the_memory_and_leave_some_for_small_ones()
    {
        using var first = new TargetPage { Memory = _memory };
        using var second = new TargetPage { Memory = _memory };
        using var small = new TargetPage { Memory = _memory };
        using var later = new TargetPage { Memory = _memory };

        Assert.True(await ReadAsync(first, 3 * Mebibyte));
        Assert.False(await ReadAsync(second, 3 * Mebibyte));
        Assert.True(second.Limit.IsLowered);
        second.Dispose();
        Assert.True(await ReadAsync(small, 100_000));
        first.Dispose();

        Assert.True(await ReadAsync(later, 3 * Mebibyte));
        Assert.Equal(3 * Mebibyte, later.Written.Length);
    }

    private static async Task<bool> ReadAsync(TargetPage page, int bytes, long setting = TargetPage.BytesMax)
    {
        using var body = new MemoryStream(new byte[bytes]);
        return await page.TryReadAsync(body, setting, default);
    }
}
