using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.Playwright;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Every screen as an operator uses it, on a node with a dead endpoint and one that refuses.</summary>
[Needs(Need.Chromium)]
public sealed class ScreenTests(PageTrial trial) : IClassFixture<PageTrial>, IAsyncLifetime
{
    private const string Token = "0123456789abcdef-token";

    private readonly ConcurrentQueue<string> _complaints = new();
    private IPage _page = null!;

    public async Task InitializeAsync()
    {
        _page = await trial.Browser.OpenAsync();
        // The policy is the first to complain of code that is not the page's.
        _page.Console += (_, message) =>
        {
            if (message.Type == "error" && !message.Text.Contains("status of 4", StringComparison.Ordinal))
                _complaints.Enqueue(message.Text);
        };
        _page.PageError += (_, error) => _complaints.Enqueue(error);
    }

    public async Task DisposeAsync()
    {
        await _page.CloseAsync();
        Assert.Empty(_complaints);
    }

    [Fact]
    public async Task Flow_says_what_is_wrong_and_leads_to_it()
    {
        await OpenAsync("flow");

        var problems = _page.Locator(".problems li");
        await Expect(problems.Filter(new() { HasText = trial.DeadEndpoint }).Locator(".code"))
            .ToHaveTextAsync("endpoint.connection_refused");
        await Expect(_page.Locator(".river")).ToContainTextAsync("shop");
        await Expect(_page.Locator("aside [href='#/lanes']").GetByRole(AriaRole.Img)).ToBeVisibleAsync();
        await problems.Filter(new() { HasText = trial.DeadEndpoint }).GetByRole(AriaRole.Link).ClickAsync();

        await Expect(_page.GetByRole(AriaRole.Heading, new() { Level = 1 })).ToHaveTextAsync("Lanes");
        await Expect(_page.GetByRole(AriaRole.Table)).ToContainTextAsync("Connection refused");
    }

    [Fact]
    public async Task Notes_read_lag_and_unclean_restarts_are_shown()
    {
        await ChangeAsync("**/api/v1/overview", overview => overview["notes"]!.AsArray().Add(
            JsonNode.Parse("""{"code":"a.note","subject":"s","cause":"c","link":"spool"}""")));
        await ChangeAsync("**/api/v1/cluster?*", cluster =>
        {
            cluster["members"]![0]!["read_lag_seconds"]!.ReplaceWith(120);
            cluster["members"]![0]!["unclean_restarts"]!.ReplaceWith(3);
        });

        await OpenAsync("flow");
        await _page.Locator(".notes summary").ClickAsync();
        await Expect(_page.Locator(".note").GetByText("a.note")).ToBeVisibleAsync();
        await OpenAsync("cluster");
        await Expect(_page.Locator("[data-name='Read lag'], [data-name^=Unclean]")).ToHaveTextAsync(["2 min", "3"]);
        await _page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.Wait });
    }

    [Fact]
    public async Task The_counts_of_a_whole_day_tell_a_loss_from_a_rule()
    {
        await ChangeAsync("**/api/v1/overview", overview => overview["lines"] = null);
        await ChangeAsync("**/api/v1/ledger?*", ledger =>
        {
            foreach (var total in ledger["signals"]!.AsArray().Select(signal => signal!["total"]!))
            {
                total["dropped"] = JsonNode.Parse("""[{"reason":"drop_oldest","lines":7},{"reason":"a","lines":2}]""");
                total["loss_reasons"]!.AsArray().Add("drop_oldest");
            }
        });

        await OpenAsync("flow");

        await Expect(_page.Locator(".legend .dropped")).ToHaveTextAsync("Dropped by your rules2");
        await Expect(_page.Locator(".legend")).ToContainTextAsync("Lost7");
        await _page.UnrouteAllAsync(new() { Behavior = UnrouteBehavior.Wait });
    }

    [Fact]
    public async Task A_lane_is_paused_and_goes_on()
    {
        await OpenAsync("lanes");
        var lane = _page.Locator("tbody").Filter(new() { HasText = "tenant shop" });

        await lane.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Expect(lane).ToContainTextAsync("Paused");
        await lane.GetByRole(AriaRole.Button, new() { Name = "Resume" }).ClickAsync();

        await Expect(lane).ToContainTextAsync("Up to date");
    }

    [Fact]
    public async Task Tenants_shows_errors_first_and_the_source_of_credentials()
    {
        await OpenAsync("tenants");

        await Expect(_page.Locator("tbody").First.Locator(".why")).ToBeVisibleAsync();
        await Expect(_page.Locator("tbody").Filter(new() { HasText = "shop" }).First.Locator("[data-name=Credentials]"))
            .ToHaveTextAsync("endpoint");
    }

    [Fact]
    public async Task Tail_shows_lines_that_match_as_they_are_read()
    {
        await OpenAsync("tail");
        await _page.GetByRole(AriaRole.Textbox).FillAsync("{service=\"shop\"} |= \"lost\"");
        await _page.Keyboard.PressAsync("Enter");
        var line = _page.Locator(".line").First;

        await trial.WriteUntilAsync(line);
        await _page.GetByRole(AriaRole.Button, new() { Name = "Freeze" }).ClickAsync();
        await line.Locator("summary").First.ClickAsync();

        await Expect(line).ToContainTextAsync("is lost");
        await Expect(line.Locator(".labels")).ToContainTextAsync("levelerror");
    }

    [Fact]
    public async Task Tail_says_what_is_wrong_with_a_filter()
    {
        await OpenAsync("tail");

        await _page.GetByRole(AriaRole.Textbox).FillAsync("{service=");
        await _page.Keyboard.PressAsync("Enter");

        await Expect(_page.GetByRole(AriaRole.Alert)).ToContainTextAsync("selector");
    }

    [Fact]
    public async Task A_component_shows_its_files_and_hides_its_secrets()
    {
        await OpenAsync("components");
        await _page.GetByRole(AriaRole.Table).GetByRole(AriaRole.Link, new() { Name = "loki.source.file.shop" })
            .ClickAsync();
        await Expect(_page.GetByRole(AriaRole.Table)).ToContainTextAsync("shop.log");

        await OpenAsync("components/loki.write.main");
        foreach (var branch in new[] { "endpoint", "0", "basic_auth" })
            await _page.Locator("summary .key").GetByText(branch, new() { Exact = true }).First.ClickAsync();

        await Expect(_page.Locator(".tree").First).ToContainTextAsync("(secret)");
        Assert.DoesNotContain("hunter2", await _page.ContentAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dead_letters_are_looked_at_sent_again_and_discarded()
    {
        await OpenAsync("deadletters");
        var group = _page.Locator(".groups > li").First;
        await group.GetByRole(AriaRole.Button, new() { Name = "Show a sample" }).ClickAsync();
        await Expect(group.GetByRole(AriaRole.List)).ToContainTextAsync("invoice");
        var download = await _page.RunAndWaitForDownloadAsync(() =>
            group.GetByRole(AriaRole.Button, new() { Name = "Export" }).ClickAsync());
        Assert.Contains("invoice 1", await File.ReadAllTextAsync(await download.PathAsync()), StringComparison.Ordinal);
        await group.GetByRole(AriaRole.Button, new() { Name = "Send again" }).ClickAsync();
        await Expect(_page.GetByRole(AriaRole.Status)).ToContainTextAsync("sent again");

        // Refused anew.
        await group.GetByRole(AriaRole.Button, new() { Name = "Discard" }).ClickAsync();
        await _page.GetByRole(AriaRole.Dialog).GetByRole(AriaRole.Button, new() { Name = "Discard" }).ClickAsync();

        await Expect(_page.GetByRole(AriaRole.Status)).ToContainTextAsync("discarded");
    }

    [Fact]
    public async Task Labels_are_counted_on_live_lines()
    {
        await OpenAsync("labels");

        await trial.WriteUntilAsync(_page.Locator("tbody").Filter(new() { HasText = "service" }));

        await Expect(_page.Locator("pre")).ToContainTextAsync("cardinality_guard");
    }

    [Fact]
    public async Task Xray_shows_a_line_after_each_stage_and_tries_others()
    {
        await OpenAsync("xray");
        await _page.GetByRole(AriaRole.Button, new() { Name = "Capture the next line" }).ClickAsync();
        await trial.WriteUntilAsync(_page.Locator(".steps"));
        await Expect(_page.Locator(".steps li").Nth(1)).ToContainTextAsync("levelerror");

        await _page.Locator("textarea").FillAsync("stage.drop {\n\texpression = \"lost\"\n}");
        await _page.GetByRole(AriaRole.Button, new() { Name = "Run again" }).ClickAsync();

        await Expect(_page.Locator(".steps li")).ToHaveCountAsync(1);
        await Expect(_page.Locator(".steps")).ToContainTextAsync("Drops the line");
    }

    [Fact]
    public async Task A_configuration_is_checked_and_loaded()
    {
        var text = await File.ReadAllTextAsync(trial.Configuration);
        await File.WriteAllTextAsync(trial.Configuration, text + "loki.echo \"more\" {\n\tnonsense = 1\n}\n");
        await OpenAsync("configuration");
        await Expect(_page.Locator(".finding.error")).ToContainTextAsync("nonsense");
        Assert.DoesNotContain("hunter2", await _page.ContentAsync(), StringComparison.Ordinal);

        await File.WriteAllTextAsync(trial.Configuration, text + "loki.echo \"more\" { }\n");
        await _page.GetByRole(AriaRole.Button, new() { Name = "Check again" }).ClickAsync();
        await Expect(_page.Locator(".source .new")).ToHaveCountAsync(1);
        await _page.GetByRole(AriaRole.Button, new() { Name = "Reload" }).ClickAsync();

        await Expect(_page.Locator(".verdict")).ToContainTextAsync("The running configuration is up to date");
    }

    /// <summary>The rules of the WCAG that a program can check, in both colour schemes.</summary>
    [Theory]
    [InlineData(ColorScheme.Light)]
    [InlineData(ColorScheme.Dark)]
    public async Task Nobody_is_shut_out(ColorScheme scheme)
    {
        await _page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await using var stream = typeof(ScreenTests).Assembly.GetManifestResourceStream("axe.min.js")!;
        using var reader = new StreamReader(stream);
        var axe = await reader.ReadToEndAsync();
        await OpenAsync("flow");
        await _page.EvaluateAsync(axe);
        await Menu.UnfoldAsync(_page);
        foreach (var link in await _page.Locator("nav a").AllAsync())
        {
            await link.ClickAsync();
            await Expect(link).ToHaveAttributeAsync("aria-current", "page"); // or the heading is the previous screen's
            await Expect(_page.Locator("h1")).ToBeVisibleAsync();
            await Expect(_page.Locator("[aria-busy]")).ToHaveCountAsync(0);
            var faults = await _page.EvaluateAsync<string[]>(
                "async () => (await axe.run()).violations.map(fault => `${fault.id}: ${fault.nodes[0].html}`)");
            Assert.True(faults.Length == 0, $"{_page.Url}: {string.Join("\n", faults)}");
        }
    }

    [Fact]
    public async Task Every_screen_fits_a_phone_and_a_desktop()
    {
        await OpenAsync("flow");
        await Menu.UnfoldAsync(_page);
        var listed = await _page.Locator("nav a").EvaluateAllAsync<string[]>("all => all.map(a => a.hash.slice(2))");
        string[] unlisted = ["cluster", "rollouts", "logs?filter=none", "services/shop", "components/loki.write.main"];
        foreach (var screen in listed.Concat(unlisted))
        {
            await OpenAsync(screen);
            await Expect(_page.Locator("[aria-busy]")).ToHaveCountAsync(0);
            await Geometry.AssertAtBothWidthsAsync(_page);
        }
    }

    [Fact]
    public async Task A_token_opens_the_page_for_this_tab_alone()
    {
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, Token);
        var node = await trial.StartAsync("--server.http.token-file", file);
        var address = (await node.AddressAsync()).ToString();
        var page = await trial.Browser.OpenAsync();
        await page.GotoAsync(address);

        await page.GetByLabel("Token").FillAsync("a wrong one, long enough");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.GetByRole(AriaRole.Alert)).ToContainTextAsync("rejected this token");
        await Expect(page.Locator(".locked")).Not.ToContainTextAsync("docker compose");
        await page.GetByLabel("Token").FillAsync(Token);
        await page.Keyboard.PressAsync("Enter");

        await Expect(page.GetByRole(AriaRole.Navigation)).ToBeVisibleAsync();
        Assert.DoesNotContain(Token, page.Url + await page.ContentAsync(), StringComparison.Ordinal);
        var other = await page.Context.NewPageAsync();
        await other.GotoAsync(address);
        await Expect(other.GetByLabel("Token")).ToBeVisibleAsync();
        File.Delete(file);
    }

    [Theory]
    [InlineData("", "docker compose exec weir sh -c")]
    [InlineData("docker%20exec%200123456789ab%20cat%20%2Fdata%2Ftoken", "docker exec 0123456789ab cat /data/token")]
    [InlineData("docker%20exec%200123456789ab%20cat%20%2Fdata%2Ftoken", "use the name of Weir's container")]
    public async Task The_sign_in_page_is_centred_and_names_Weir_and_the_command_that_prints_a_generated_token(
        string header, string command)
    {
        var page = await trial.Browser.OpenAsync();
        await page.RouteAsync("**/api/v1/**", route => route.FulfillAsync(
            new()
            {
                Status = 401,
                Headers = [new(AdminAccess.TokenHeader, "generated"), new(AdminAccess.CommandHeader, header)],
            }));

        await page.GotoAsync((await trial.Node.AddressAsync()).ToString());

        await Expect(page.Locator(".locked")).ToContainTextAsync(command);
        await Geometry.AssertAtBothWidthsAsync(page);
        await Expect(page.Locator(".locked .brand")).ToHaveTextAsync("Weir");
    }

    private Task ChangeAsync(string path, Action<JsonNode> change) => _page.RouteAsync(path, async route =>
    {
        var json = JsonNode.Parse(await (await route.FetchAsync()).TextAsync())!;
        change(json);
        await route.FulfillAsync(new() { Body = json.ToJsonString() });
    });

    private async Task OpenAsync(string screen)
    {
        await _page.GotoAsync(new Uri(await trial.Node.AddressAsync(), $"/#/{screen}").ToString());
        await Expect(_page.Locator("h1")).ToBeVisibleAsync();
    }
}
