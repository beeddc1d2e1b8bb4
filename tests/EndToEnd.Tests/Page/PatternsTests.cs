using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

[Needs(Need.Chromium, Need.Namespaces)]
public sealed class PatternsTests(ITestOutputHelper output)
{
    [Fact]
    public Task The_stage_for_the_noisiest_pattern_of_two_hosts_saves_what_was_measured() =>
        TrialFleet.TryAsync(output, ReduceAsync);

    private static async Task ReduceAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 2);
        foreach (var host in fleet.Hosts) host.Flags.Add("--store.copy=3d");
        await fleet.StartAsync(writers: 1, hosts: 2);
        var writer = fleet.Writers[0];
        await WriteLinesAsync(fleet, "first");

        var stage = await CopyStageAsync(writer);
        foreach (var host in fleet.Hosts)
        {
            await File.WriteAllTextAsync(
                Path.Combine(fleet.Folder, $"{host.Name}.alloy"),
                host.Configuration.Replace("stage.tenant", $"{stage}\nstage.tenant", StringComparison.Ordinal));
            (await host.AskAsync("reload")).Expect(0);
        }

        await WriteLinesAsync(fleet, "second");

        var reason = Regex.Match(stage, "pattern_[0-9a-f]+").Value;
        await Eventually.SeeAsync(
            "the saving in the ledger", () => writer.AskAsync("ledger"),
            result => result.Output.Split('\n').Contains($"dropped by rules, {reason}: 600"));
    }

    private static async Task<string> CopyStageAsync(FleetNode writer)
    {
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        await page.Context.GrantPermissionsAsync(["clipboard-read"]);
        await page.GotoAsync($"http://127.0.0.1:{writer.Port}/#/logs");
        await Expect(page.GetByRole(AriaRole.Group, new() { Name = "Fleet" }).Locator("a"))
            .ToHaveTextAsync(["Cluster", "Rollouts"]);
        await page.GetByRole(AriaRole.Link, new() { Name = "Patterns" }).ClickAsync();
        var noisiest = page.Locator(".patterns > ol > li").First;
        await noisiest.GetByRole(AriaRole.Button, new() { Name = "Drop or sample" }).ClickAsync();
        await noisiest.GetByRole(AriaRole.Button, new() { Name = "Copy the stage" }).ClickAsync();
        var stage = await page.EvaluateAsync<string>("navigator.clipboard.readText()");

        await Expect(noisiest).ToContainTextAsync("probe <img src=x> passed in <*>");
        await Expect(noisiest).ToContainTextAsync("Saves 600 lines");
        using var axe = new StreamReader(typeof(PatternsTests).Assembly.GetManifestResourceStream("axe.min.js")!);
        await page.EvaluateAsync(await axe.ReadToEndAsync());
        Assert.Equal("", await page.EvaluateAsync<string>(
            "async () => (await axe.run()).violations.map(fault => `${fault.id}: ${fault.nodes[0].html}`).join()"));
        await noisiest.GetByRole(AriaRole.Link).ClickAsync();
        await page.Locator(".listed .summary", new() { HasText = "600 lines" }).WaitForAsync();
        return stage;
    }

    /// <summary>Writes 300 noisy lines and one error on each host, and waits until both errors are stored.</summary>
    private static async Task WriteLinesAsync(TrialFleet fleet, string round)
    {
        foreach (var host in fleet.Hosts)
        {
            await File.AppendAllLinesAsync(fleet.Lines.PathOf(host.Name, "t1"), Enumerable.Range(0, 300)
                .Select(i => $$"""{"level":"info","event":"probe <img src=x> passed in {{i}} ms"}""")
                .Append($$"""{"level":"error","event":"{{round}} probe failed"}"""));
        }

        await Eventually.SeeAsync(
            "both errors", () => fleet.Writers[0].GetAsync($"/api/v1/logs/patterns?source=store&filter={round}"),
            answer => Regex.IsMatch(answer.Text, "\"errors\": ?2,"));
    }
}
