using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>A list has every line, or says which it lacks.</summary>
[Needs(Need.Chromium)]
public sealed class CompleteListTests : StoreTrial
{
    [Fact]
    public async Task Equal_lines_of_three_replicas_are_three_rows_with_their_metadata()
    {
        await StartNodeAsync();
        await OpenAsync("logs?follow=on&columns=shard");
        var tail = await Page.Context.NewPageAsync();
        await tail.GotoAsync(new Uri(await Node.AddressAsync(), "/#/tail").ToString());
        await Eventually.SeeAsync("both tails", async () =>
        {
            await File.AppendAllTextAsync($"{Folder}/a.log", "warming\n");
            return await tail.Locator(".line").CountAsync() * await Rows.CountAsync();
        }, rows => rows > 0);
        await tail.GetByText("Freeze").ClickAsync();

        foreach (var replica in "abc") await File.AppendAllTextAsync($"{Folder}/{replica}.log", $"at={Now} s=7 up\n");

        var equal = Rows.Filter(new() { HasText = "s=7" });
        await Expect(equal.Locator(".column")).ToHaveTextAsync(["7", "7", "7"]);
        await tail.GetByText("Resume").ClickAsync();
        await Expect(tail.Locator(".line", new() { HasText = "s=7" })).ToHaveCountAsync(3);
        var replicas = new HashSet<string>();
        for (var row = 0; row < 3; row++)
        {
            await equal.Nth(row).ClickAsync();
            await Expect(equal.Nth(row)).ToHaveAttributeAsync("aria-selected", "true");
            replicas.Add(Regex.Match(Uri.UnescapeDataString(Page.Url), "replica=\"(.)\"").Groups[1].Value);
        }

        Assert.Equal(["a", "b", "c"], replicas.Order());
    }

    [Fact]
    public async Task Long_lines_with_an_equal_start_stay_apart_and_a_download_marks_a_cut_one()
    {
        await StartNodeAsync();
        var start = $"user=ann text={new string('x', 5000)}";
        await PushAsync(
            new { service = "long" }, [$"{start}1", $"{start}2", start + new string('y', 70_000)], apart: 0);

        await OpenAsync("logs?columns=user");

        await Expect(Rows).ToHaveCountAsync(3);
        var csv = await DownloadAsync("Download CSV");
        Assert.StartsWith("time,node,service,level,state,\"user\",line\n", csv, StringComparison.Ordinal);
        Assert.Equal(3, Regex.Count(csv, ",\"ann\","));
        Assert.Contains("y [9478 more bytes]\"", csv, StringComparison.Ordinal);
        await Expect(Page.Locator(".summary")).ToContainTextAsync("1 long line is cut");
    }

    [Fact]
    public async Task The_level_unknown_lists_as_many_lines_as_it_counts_and_an_opened_trace_leaves_room()
    {
        await StartNodeAsync();
        var frames = Enumerable.Range(0, 30).Select(i => $"\tat shop.Cart.pay(Cart.java:{i})");
        await PushAsync(new { service = "shop" }, ["plain", "12:00:01 ERROR failed", .. frames, "12:00:02 INFO done"]);
        await OpenAsync("logs");
        await Page.SetViewportSizeAsync(1366, 650);
        await Rows.GetByText("ERROR failed").ClickAsync();
        await Expect(Page.Locator(".around .active")).ToBeInViewportAsync(new() { Ratio = 0.9f });
        await Button("Close").ClickAsync();
        var unknown = Page.Locator(".facets").GetByTitle("unknown", new() { Exact = true });
        await Expect(unknown.Locator("small")).ToHaveTextAsync("31");

        await unknown.ClickAsync();

        await Expect(Page.Locator(".summary p")).ToHaveTextAsync("31 lines");
        Assert.Equal(31, (await DownloadAsync("Download text")).Count(letter => letter == '\n'));
    }

    [Fact]
    public async Task An_error_shows_the_two_minutes_before_it_and_keeps_its_filter()
    {
        await StartNodeAsync();
        await PushAsync(
            new { service = "db" }, ["level=info pool resized", .. Enumerable.Repeat("level=info tick", 11_000)], 10);
        await PushAsync(new { service = "web" }, ["level=error msg=failed user=17", "level=error msg=failed user=18"]);
        await OpenAsync("logs/errors?filter=user%3D18");

        await Page.Locator(".kinds .what a").ClickAsync();

        await Expect(Page.Locator(".onset")).ToContainTextAsync("pool resized");
        await Page.GetByText("Show all entries").ClickAsync();
        await Expect(Rows).ToContainTextAsync(["user=18"]);
        await Expect(Rows).ToHaveCountAsync(1);
    }

    [Fact]
    public async Task A_search_is_repeated_until_the_node_is_back()
    {
        await StartNodeAsync();
        await PushAsync(new { service = "web" }, ["level=error beacon"]);
        await OpenAsync("tail");
        await Node.StopAsync();
        await OpenAsync("logs?filter=beacon");
        await Expect(Page.Locator(".failure")).ToContainTextAsync("Retrying");

        await StartNodeAsync();

        await Expect(Rows).ToHaveCountAsync(1);
        await Expect(Page.Locator("figcaption")).ToContainTextAsync("1 line");
        await Expect(Page.Locator(".failure")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_context_of_a_line_has_only_the_chosen_tenant()
    {
        await StartNodeAsync();
        await PushAsync(new { service = "web" }, ["first of one", "second of one"], apart: 10, tenant: "one");
        await PushAsync(new { service = "web" }, ["first of two", "second of two"], tenant: "two");
        await OpenAsync("logs?tenant=one");

        await Rows.First.ClickAsync();

        await Expect(Page.Locator(".around code")).ToHaveTextAsync(["second of one", "first of one"]);
    }
}
