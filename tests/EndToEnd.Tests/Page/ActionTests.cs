using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>What an operator does on the page comes to pass.</summary>
[Needs(Need.Chromium)]
public sealed class ActionTests(PageTrial trial) : IClassFixture<PageTrial>, IAsyncLifetime
{
    private IPage _page = null!;

    public async Task InitializeAsync() => _page = await trial.Browser.OpenAsync();

    public Task DisposeAsync() => _page.CloseAsync();

    [Fact]
    public async Task A_problem_has_its_remedy_at_hand()
    {
        await OpenAsync("flow");
        var problem = _page.Locator(".problems li").Filter(new() { HasText = trial.DeadEndpoint });

        // A click during an attempt has no wait to end.
        await Eventually.SeeAsync("a retry", async () =>
        {
            await Button(problem, "Retry now").ClickAsync();
            await Expect(Notice).ToContainTextAsync("retry");
            return await Notice.InnerTextAsync();
        }, notices => notices.Contains("retrying now", StringComparison.Ordinal));
        await Button(problem, "Pause").ClickAsync();
        await Expect(problem.Locator(".code")).ToHaveTextAsync("lane.paused");
        await Button(problem, "Resume").ClickAsync();

        await Expect(Notice).ToContainTextAsync("The lane is resumed");
    }

    [Fact]
    public async Task Services_are_listed_with_their_errors_and_lead_to_their_lines()
    {
        await OpenAsync("flow");
        var services = _page.GetByRole(AriaRole.Table, new() { Name = "Services" });

        await trial.WriteUntilAsync(services.Locator("tbody", new() { HasText = "shop" }).Locator("a.wrong"));
        await services.GetByRole(AriaRole.Link, new() { Name = "shop" }).ClickAsync();
        await _page.GetByRole(AriaRole.Link, new() { Name = "Open in Logs" }).ClickAsync();

        await Expect(_page.GetByRole(AriaRole.Combobox, new() { Name = "Filter" })).ToHaveValueAsync("service=shop");
    }

    [Fact]
    public async Task A_file_is_read_again_once_that_is_confirmed()
    {
        trial.Write();
        await trial.Sink.WaitAsync(arrivals => arrivals.Any(IsFirst), Patience, "the first line");
        await OpenAsync("components/loki.source.file.shop");

        await Button(_page.GetByRole(AriaRole.Table), "Read again").ClickAsync();
        await Button(_page.GetByRole(AriaRole.Dialog), "Read again").ClickAsync();

        await trial.Sink.WaitAsync(arrivals => arrivals.Count(IsFirst) > 1, Patience, "the first line again");
    }

    [Fact]
    public async Task The_keyboard_alone_is_enough()
    {
        await OpenAsync("components/loki.source.file.shop");
        var skip = Button(_page.GetByRole(AriaRole.Table), "Skip to end");
        await Expect(skip).ToBeVisibleAsync();
        await _page.Keyboard.PressAsync("Tab");
        await Expect(_page.GetByText("Skip to the content")).ToBeFocusedAsync();
        await _page.Keyboard.PressAsync("Enter");
        await Expect(_page.Locator("h1")).ToBeFocusedAsync();
        const int tabsMax = 20;
        for (var i = 0; i < tabsMax && !await skip.EvaluateAsync<bool>("it => it === document.activeElement"); i++)
            await _page.Keyboard.PressAsync("Tab");

        await _page.Keyboard.PressAsync("Enter");
        await Expect(Button(_page.GetByRole(AriaRole.Dialog), "Cancel")).ToBeFocusedAsync();
        await _page.Keyboard.PressAsync("Escape");
        await Expect(skip).ToBeFocusedAsync();
        await _page.Keyboard.PressAsync("Enter");
        await Expect(Button(_page.GetByRole(AriaRole.Dialog), "Cancel")).ToBeFocusedAsync();
        await _page.Keyboard.PressAsync("Tab");
        await _page.Keyboard.PressAsync("Enter");

        await Expect(Notice).ToContainTextAsync("was skipped");
        await Expect(skip).ToBeFocusedAsync();
    }

    [Fact]
    public async Task A_question_that_was_just_dismissed_is_asked_again()
    {
        await OpenAsync("components/loki.source.file.shop");
        var skip = Button(_page.GetByRole(AriaRole.Table), "Skip to end");
        await skip.ClickAsync();
        await Expect(Button(_page.GetByRole(AriaRole.Dialog), "Cancel")).ToBeFocusedAsync();

        // The next key may come before the browser has told of the closed dialog.
        await skip.EvaluateAsync(
            "async button => { document.querySelector('dialog').requestClose(); await null; button.click(); }");

        await Expect(Button(_page.GetByRole(AriaRole.Dialog), "Cancel")).ToBeFocusedAsync();
    }

    [Fact]
    public async Task What_waits_for_an_endpoint_that_is_gone_is_discarded()
    {
        var node = (await (await trial.StartAsync()).AddressAsync()).ToString();
        await _page.GotoAsync($"{node}#/lanes");
        var lane = _page.Locator("tbody").Filter(new() { HasText = trial.DeadEndpoint });
        await Expect(lane).ToContainTextAsync("Retrying");
        var text = await File.ReadAllTextAsync(trial.Configuration);
        // Another account, so the new endpoint does not inherit the backlog.
        await File.WriteAllTextAsync(trial.Configuration, text.Replace(
            trial.DeadEndpoint, $"other:secret@{trial.Sink.PushUrl.Authority}", StringComparison.Ordinal));
        await _page.GotoAsync($"{node}#/configuration");
        await Button(_page, "Reload").ClickAsync();
        await Expect(Notice).ToContainTextAsync("was reloaded");
        await File.WriteAllTextAsync(trial.Configuration, text);

        await _page.GotoAsync($"{node}#/lanes");
        await Expect(lane).ToContainTextAsync("This endpoint is no longer configured");
        await Button(lane, "Discard").ClickAsync();
        await Button(_page.GetByRole(AriaRole.Dialog), "Discard").ClickAsync();

        await Expect(Notice).ToContainTextAsync("discarded");
        await Expect(Button(lane, "Discard")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task The_block_that_guards_labels_is_copied()
    {
        await OpenAsync("labels");
        var copy = Button(_page, "Copy the block");
        await trial.WriteUntilAsync(copy);
        await copy.ClickAsync();
        await Expect(Notice).ToContainTextAsync("Copied");

        await OpenAsync("tail");
        await _page.GetByRole(AriaRole.Textbox).FocusAsync();
        await _page.Keyboard.PressAsync("Control+V");

        await Expect(_page.GetByRole(AriaRole.Textbox)).ToHaveValueAsync(new Regex("cardinality_guard"));
    }

    [Fact]
    public async Task A_line_of_X_ray_becomes_a_test_that_passes()
    {
        await OpenAsync("xray");
        await TakeLineAsync();
        var download = await _page.RunAndWaitForDownloadAsync(() => Button(_page, "Save as a test").ClickAsync());
        var file = Path.ChangeExtension(trial.Configuration, ".test.yaml");
        await download.SaveAsAsync(file);

        var (code, output, errors) = await WeirCommand.RunAsync("test", file);

        Assert.True(code == 0, output + errors);
    }

    [Fact]
    public async Task Stages_on_disk_are_tried_before_they_are_in_force()
    {
        var text = await File.ReadAllTextAsync(trial.Configuration);
        await File.WriteAllTextAsync(trial.Configuration, text.Replace(
            "	stage.labels {", "	stage.static_labels {\n		values = { tried = \"yes\" }\n	}\n\n	stage.labels {",
            StringComparison.Ordinal));
        await OpenAsync("configuration");
        await _page.GetByRole(AriaRole.Link, new() { Name = "Dry-run on a live line" }).ClickAsync();

        await TakeLineAsync();

        await Expect(_page.Locator(".steps")).ToContainTextAsync("triedyes");
        await File.WriteAllTextAsync(trial.Configuration, text);
    }

    [Fact]
    public async Task The_tail_leads_to_the_stages_that_made_a_line_s_labels()
    {
        await OpenAsync("tail?selector=%7Bservice%3D%22shop%22%7D");
        var line = _page.Locator(".line").First;
        await trial.WriteUntilAsync(line);
        await Button(_page, "Freeze").ClickAsync();
        await line.Locator("summary").First.ClickAsync();
        await line.GetByRole(AriaRole.Link, new() { Name = "Why these labels?" }).ClickAsync();

        await TakeLineAsync();

        await Expect(_page.Locator("main").GetByLabel("Pipeline")).ToHaveValueAsync("loki.process.shop");
        await Expect(_page.Locator(".steps")).ToContainTextAsync("levelerror");
    }

    private static TimeSpan Patience => TimeSpan.FromSeconds(60);

    private ILocator Notice => _page.GetByRole(AriaRole.Status);

    private static bool IsFirst(Arrival arrival) => arrival.Line.Contains("cart 1 is lost", StringComparison.Ordinal);

    private static ILocator Button(ILocator place, string name) =>
        place.GetByRole(AriaRole.Button, new() { Name = name });

    private static ILocator Button(IPage page, string name) => Button(page.Locator("main"), name);

    private async Task OpenAsync(string screen) =>
        await _page.GotoAsync(new Uri(await trial.Node.AddressAsync(), $"/#/{screen}").ToString());

    private async Task TakeLineAsync()
    {
        await Button(_page, "Capture the next line").ClickAsync();
        await trial.WriteUntilAsync(_page.Locator(".steps"));
    }
}
