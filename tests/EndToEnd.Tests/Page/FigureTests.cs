using System.Text.Json;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>What the page shows and saves is what there is.</summary>
[Needs(Need.Chromium)]
public sealed class FigureTests : SinkTrial
{
    [Fact]
    public async Task A_large_dead_letter_is_exported_whole_and_its_end_is_told_truly()
    {
        string[] lines = [.. Enumerable.Range(0, 25_000).Select(number => $"{number}".PadLeft(100, '.'))];
        await File.WriteAllLinesAsync(Path.Combine(Folder, "app.log"), lines);
        Sink.Mood = () => SinkMood.Refuse;
        // All that the first push has left goes in the second: one of the two letters has more than 1 MiB.
        Sink.AnswersAfter = () => TimeSpan.FromSeconds(2);
        await using var weir = Start(ConfigureFiles("batch_size = \"4MiB\"", Sink));
        await using var browser = await Chromium.StartAsync();
        var page = await OpenAsync(browser, weir, "deadletters");
        await Expect(page.Locator(".groups h2")).ToContainTextAsync("25,000 entries");

        var download = await page.RunAndWaitForDownloadAsync(() => Button(page.Locator("main"), "Export").ClickAsync());
        await Button(page.Locator("main"), "Discard").ClickAsync();
        await Button(page.GetByRole(AriaRole.Dialog), "Discard").ClickAsync();

        var saved = await File.ReadAllLinesAsync(await download.PathAsync());
        Assert.Equal(lines, saved.Select(line => JsonElement.Parse(line).GetProperty("line").GetString()));
        await Expect(page.Locator(".empty h2")).ToHaveTextAsync("No dead letters");
        await page.GotoAsync($"{await weir.AddressAsync()}#/cluster");
        await Expect(page.Locator("td[data-name=Backlog]")).ToHaveTextAsync("–");
    }

    [Fact]
    public async Task Lines_and_their_numbers_are_shown_as_they_are()
    {
        const string line = """{"msg":"paid","id":1234567890123456789,"level":{"name":"x"},"sum":[1.10,"2"]}""";
        var log = Configure("", "app.log");
        await using var weir = Start(ConfigureFiles("", Sink));
        await using var browser = await Chromium.StartAsync();
        var page = await OpenAsync(browser, weir, "tail");

        var shown = page.Locator(".line").First;
        await WriteUntilAsync(shown);
        await Expect(shown.Locator("code"))
            .ToHaveTextAsync("""paid id=1234567890123456789 level={"name":"x"} sum=[1.10,"2"]""");
        await Expect(shown.Locator(".level")).ToBeEmptyAsync();
        await shown.Locator("summary").First.ClickAsync();
        await Expect(page.Locator(".fields").First).ToContainTextAsync("1234567890123456789");

        await Menu.UnfoldAsync(page);
        await page.GetByRole(AriaRole.Link, new() { Name = "Labels", Exact = true }).ClickAsync();
        var job = page.Locator("tbody").Filter(new() { HasText = "job" });
        await WriteUntilAsync(job);
        await Expect(job).ToContainTextAsync("no change");

        // In one look: both come from one count, also while lines are written.
        await page.GetByRole(AriaRole.Link, new() { Name = "Overview" }).ClickAsync();
        await Expect(page.Locator(".judgement")).ToContainTextAsync("All ");
        await Expect(page.Locator("#balance")).ToContainTextAsync("Every line since");
        var figures = await page.EvaluateAsync<string[]>(
            "() => ['.judgement', '.legend dd'].map(name => document.querySelector(name).textContent)");
        Assert.Contains($"All {figures[1]} lines", figures[0], StringComparison.Ordinal);

        // Only lines that are read while somebody looks are shown.
        async Task WriteUntilAsync(ILocator wanted)
        {
            for (var tries = 0; tries < 240 && !await wanted.IsVisibleAsync(); tries++)
            {
                await File.AppendAllLinesAsync(log, [line, line]); // of one alone, the sentence has no number
                await Task.Delay(250);
            }
        }
    }

    [Fact]
    public async Task The_built_in_configuration_is_not_described_as_a_file()
    {
        await using var weir = WeirProcess.Start(null, Data, new Dictionary<string, string>
        {
            ["DOCKER_HOST"] = $"unix://{Path.Combine(Folder, "none.sock")}",
        });
        await using var browser = await Chromium.StartAsync();

        var page = await OpenAsync(browser, weir, "configuration");

        await Expect(page.Locator(".verdict")).ToContainTextAsync("The built-in configuration is running");
    }

    [Fact]
    public async Task Labels_says_that_it_does_not_count_earlier_lines()
    {
        Configure("an earlier line\n", "app.log");
        await using var weir = Start(ConfigureFiles("", Sink));
        await using var browser = await Chromium.StartAsync();
        await weir.SaidAsync("delivered the first lines");

        var page = await OpenAsync(browser, weir, "labels");

        await Expect(page.Locator(".empty")).ToContainTextAsync("only the lines that are read while it is open");
    }

    private static ILocator Button(ILocator place, string name) =>
        place.GetByRole(AriaRole.Button, new() { Name = name });

    private static async Task<IPage> OpenAsync(Chromium browser, WeirProcess weir, string screen)
    {
        var page = await browser.OpenAsync();
        await page.GotoAsync(new Uri(await weir.AddressAsync(), $"/#/{screen}").ToString());
        return page;
    }
}
