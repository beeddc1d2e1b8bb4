using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>A button does what it says, and a screen says what is so.</summary>
[Needs(Need.Chromium)]
public sealed class ExactActionTests : StoreTrial
{
    [Fact]
    public async Task A_silenced_alert_keeps_its_row_and_is_named_and_a_failing_webhook_is_shown()
    {
        await StartNodeAsync();
        await OpenAsync("alerts");
        var alerts = Page.GetByLabel("Active alerts").Locator("tbody");
        await Eventually.SeeAsync("both alerts", async () =>
        {
            await File.AppendAllTextAsync($"{Folder}/a.log", "cart is slow\npayment refused\n");
            return await alerts.Filter(new() { HasText = "Firing" }).CountAsync();
        }, firing => firing == 2);
        var first = await alerts.First.Locator("a").First.InnerTextAsync();
        await Expect(Page.Locator(".failure")).ToContainTextAsync("returned status 50");

        await Button("Silence").First.DblClickAsync();

        await Expect(alerts.Locator(".state")).ToHaveTextAsync(["Silenced", "Firing"]);
        await Expect(alerts.First).ToContainTextAsync(first);
        await Expect(Button("Silence").First).ToBeFocusedAsync();
        await Expect(Button("End silence")).ToHaveCountAsync(1);
        await Button("Silence").Last.ClickAsync();
        await Expect(Button("End silence")).ToHaveCountAsync(2);
        await OpenAsync("flow");
        await Expect(Page.Locator(".judgement")).ToContainTextAsync("Silenced: CartSlow, PaymentRefused.");
        await Expect(Page.Locator(".judgement")).Not.ToContainTextAsync("No firing alerts");
    }

    [Fact]
    public async Task A_field_s_button_selects_that_field_and_no_nested_one()
    {
        await StartNodeAsync();
        await PushAsync(
            new { service = "web" }, ["""{"user":{"id":3}}""", """{"user":{"id":3},"id":1}""", """{"a":1,"id":3}"""]);
        await OpenAsync("logs");
        await Rows.First.ClickAsync();

        await Button("Only lines with this id").ClickAsync();

        await Expect(Page.GetByLabel("Filter")).ToHaveValueAsync(".id=3");
        await Expect(Rows.Locator("code")).ToHaveTextAsync(["a=1 id=3"]);
    }

    [Fact]
    public async Task Alert_rules_for_two_projects_differ_and_load_as_printed()
    {
        await StartNodeAsync();
        foreach (var project in new[] { "shop", "blog" })
            await PushAsync(new { service = "web", compose_project = project }, ["timeout"]);

        var shop = await PrintRuleAsync("service%3Dshop/web+timeout");
        var blog = await PrintRuleAsync("service%3Dblog/web+timeout");
        var both = await PrintRuleAsync("service%3Dweb+timeout");
        await File.AppendAllTextAsync(Configuration, shop + blog + both);
        await OpenAsync("configuration");
        await Button("Reload").ClickAsync();
        await Expect(Page.Locator(".notices")).ToContainTextAsync("was reloaded");

        Assert.Contains("service=web compose_project=shop ", shop, StringComparison.Ordinal);
        Assert.Contains("""["service","compose_project"]""", both, StringComparison.Ordinal);
        await OpenAsync("alerts");
        var names = Page.GetByLabel("Rules").Locator("b");
        await Expect(names).ToHaveCountAsync(5);
        Assert.Distinct(await names.AllInnerTextsAsync());
    }

    [Fact]
    public async Task A_stage_that_drops_only_the_header_of_a_message_has_a_warning()
    {
        await StartNodeAsync();
        await PushAsync(new { service = "web" },
        [
            .. Enumerable.Range(0, 20).SelectMany(i =>
                new[] { "info: Microsoft.AspNetCore.Hosting.Diagnostics[1]", $"      Request {i} starting" }),
        ]);
        await OpenAsync("logs/patterns");
        var header = Page.Locator(".patterns > ol > li", new() { HasText = "Diagnostics" });

        await header.GetByText("Drop or sample").ClickAsync();

        await Expect(header.Locator(".failure")).ToContainTextAsync("It leaves 20 lines behind");
    }

    [Fact]
    public async Task X_ray_takes_a_typed_line_and_says_what_it_cannot_tell()
    {
        await StartNodeAsync();
        await OpenAsync("xray");

        await Page.GetByText("Or enter a line").ClickAsync();
        await Page.GetByLabel("Line to trace").FillAsync("s=7 typed");
        await Page.GetByLabel("Labels of the line").FillAsync("""{job="app", env="prod"}""");
        await Button("Trace this line").ClickAsync();

        var steps = Page.Locator(".steps > li");
        await Expect(Page.Locator("main")).ToContainTextAsync("envprod");
        await Expect(steps.Filter(new() { HasText = "stage.structured_metadata" })).ToContainTextAsync("shard7");
        await Expect(steps.Filter(new() { HasText = "stage.limit" })).Not.ToContainTextAsync("Changes nothing");
        await Expect(steps.Filter(new() { HasText = "cannot tell" }))
            .ToContainTextAsync(["stage.limit", "loki.relabel.api"]);
        await Geometry.AssertAtBothWidthsAsync(Page);
    }

    [Theory]
    [InlineData("flow", ".judgement .why", "The embedded store has no recent lines")]
    [InlineData("logs", ".empty", "No stored lines yet")]
    [InlineData("logs/errors", ".empty", "No errors found")]
    public async Task An_empty_store_does_not_advise_a_copy(string screen, string part, string text)
    {
        await StartNodeAsync();

        await OpenAsync(screen);

        await Expect(Page.Locator(part)).ToContainTextAsync(text);
        await Expect(Page.Locator("main")).Not.ToContainTextAsync("--store.copy");
    }

    private async Task<string> PrintRuleAsync(string filter)
    {
        await OpenAsync("tail");
        await Expect(Button("Freeze")).ToBeVisibleAsync();
        await OpenAsync($"logs?filter={filter}");
        await Button("Alert rule").ClickAsync();
        await Expect(Page.Locator(".alert-rule")).ToBeVisibleAsync();
        return await Page.Locator(".alert-rule pre").InnerTextAsync();
    }
}
