using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Equal, late and bursting lines, with freezes, hidden tabs and broken connections.</summary>
[Needs(Need.Chromium)]
public sealed class LineFeedTests : PlayedNode
{
    private const int Steps = 50;

    [Theory]
    [InlineData("tail", 1)]
    [InlineData("tail", 2)]
    [InlineData("logs?follow=on", 3)]
    [InlineData("logs?follow=on", 4)]
    public async Task The_rows_and_the_announced_gaps_add_up_to_the_written_lines(string screen, int seed)
    {
        var (written, rows, announced) = await PlayAsync(screen, seed, hasStore: false);

        Assert.Equal(written, rows + announced);
        Assert.InRange(announced, 1, written - 1);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public async Task Follow_fills_its_gaps_from_the_store_and_repeats_no_line(int seed)
    {
        var (written, rows, _) = await PlayAsync("logs?follow=on", seed, hasStore: true);

        Assert.Equal(written, rows);
        await Expect(Page.Locator(".gaps")).ToHaveCountAsync(0);
    }

    private async Task<(int Written, int Rows, int Announced)> PlayAsync(string screen, int seed, bool hasStore)
    {
        await Page.Clock.InstallAsync(new() { TimeDate = DateTime.UnixEpoch });
        await Page.Clock.PauseAtAsync(TimeProvider.System.GetUtcNow().UtcDateTime);
        await Page.AddInitScriptAsync(scriptPath: $"{Repository.Root}/tests/EndToEnd.Tests/Page/line-feed.js");
        await OpenAsync(screen);
        await Page.EvaluateAsync("([seed, stores]) => feed.start(seed, stores)", new object[] { seed, hasStore });
        await ConnectAsync();
        for (var step = 0; step < Steps; step++)
        {
            await Page.EvaluateAsync("feed.step()");
            await Page.Clock.RunForAsync(step % 3 == 0 ? 100 : 700);
        }

        await Page.EvaluateAsync("feed.resume()");
        await ConnectAsync();
        for (var second = 0; second < 5; second++) await Page.Clock.RunForAsync(1000);
        var counts = await Page.EvaluateAsync<int[]>("feed.count()");
        return (counts[0], counts[1], counts[2]);
    }

    private async Task ConnectAsync()
    {
        const int triesMax = 200;
        for (var tries = 0; tries < triesMax && !await Page.EvaluateAsync<bool>("feed.isConnected()"); tries++)
            await Page.Clock.RunForAsync(100);
    }
}
