using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Reader tokens in the API, the CLI and the web UI. Each tenant logs about an animal of its own.</summary>
[Needs(Need.Namespaces, Need.Chromium)]
public sealed class ReaderTests(ITestOutputHelper output)
{
    private const string OtherTenants = "walrus|zebra|\"t0\"|\"t2\"";

    private static readonly string[] Animals = ["walrus", "quokka", "zebra"];

    [Fact]
    public Task A_reader_sees_no_line_label_pattern_or_example_of_another_tenant() =>
        TrialFleet.TryAsync(output, ReadAsync);

    private static async Task ReadAsync(TrialFleet fleet)
    {
        await fleet.GrowAsync(writers: 1, hosts: 1);
        var (writer, host) = (fleet.Writers[0], fleet.Hosts[0]);
        host.Flags.Add("--store.copy=1d");
        host.Variables.Add("WEIR_TOKEN=the-token-of-this-node");
        await fleet.StartAsync(writers: 1, hosts: 1);
        var all = (await writer.ClusterAsync("token", "--reader", "--name=all")).Expect(0);
        var one = (await writer.ClusterAsync("token", "--reader", "--name=one", "--tenant=t1")).Expect(0);
        var two = (await writer.ClusterAsync("token", "--reader", "--name=two", "--tenant=t1", "--tenant=t2"))
            .Expect(0);
        Task<CommandResult> AskAsync(string token, string words) => Machine.RunAsync(host.Asking(token, words.Split()));
        await FeedAsync(fleet);
        await Eventually.SeeAsync(
            "the patterns of all", () => AskAsync(all, "patterns"), said => Animals.All(said.Output.Contains));

        (await AskAsync(all, "status")).Expect(0);
        foreach (var command in (string[])["logs", "logs quokka --context 5", "patterns --json", "errors"])
            Assert.DoesNotMatch(OtherTenants, (await AskAsync(one, command)).Expect(0, "quokka"));
        (await AskAsync(all, "errors")).Expect(0, "walrus");
        foreach (var command in (string[])["ledger --by tenant", "ledger --by tenant --json", "tenants"])
            Assert.DoesNotMatch(OtherTenants, (await AskAsync(one, command)).Expect(0, "t1"));
        (await AskAsync(one, "deadletters")).Expect(0);
        (await AskAsync(one, "ledger --tenant t0")).Expect(1, "limited to the logs of t1");
        (await AskAsync(one, "errors --tenant t0")).Expect(2, "limited to the logs of t1");
        (await AskAsync(one, "patterns --tenant t0")).Expect(2, "limited to the logs of t1");
        (await AskAsync(two, "logs")).Expect(2, "choose one with --tenant");
        (await AskAsync(two, "logs --tenant t2")).Expect(0, "zebra");
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{host.Port}/api/v1/") };
        client.DefaultRequestHeaders.Authorization = new("Bearer", one);
        await QueryAsync(fleet, client);
        await TailUntilRevokedAsync(fleet, client);
        await BrowseAsync(fleet, two);
    }

    private static async Task QueryAsync(TrialFleet fleet, HttpClient client)
    {
        string[] paths =
        [
            "logs?TENANT=", "logs?tenant=&tenant=", "logs/counts", "logs/patterns?source=live&seconds=3",
            "logs/patterns/stage?id=1&expression=fed", "logs/errors?source=live&seconds=3",
        ];
        foreach (var path in paths)
        {
            var answer = await Eventually.SeeAsync(path, async () =>
            {
                var asking = client.GetStringAsync(path);
                await FeedUntilAsync(fleet, asking);
                return await asking;
            }, text => text.Contains("quokka") || text.Contains("\"t1\""));
            Assert.DoesNotMatch(OtherTenants, answer);
        }

        var services = await client.GetStringAsync("services/status");
        Assert.Contains("\"h0\"", services, StringComparison.Ordinal);
        Assert.DoesNotMatch(OtherTenants, services);
        // A field is suggested only if a line that the reader may see matches it.
        const string advice = "logs/advice?empty=true&filter=nosuchfield:%22%22&within=";
        Assert.Contains("nosuchfield=", await client.GetStringAsync($"{advice}quokka"), StringComparison.Ordinal);
        Assert.DoesNotContain("nosuchfield=", await client.GetStringAsync($"{advice}walrus"), StringComparison.Ordinal);
        using var both = await client.GetAsync("logs?tenant=t1&tenant=t0");
        Assert.Equal(403, (int)both.StatusCode);
    }

    private static async Task TailUntilRevokedAsync(TrialFleet fleet, HttpClient client)
    {
        using var tail = new StreamReader(await client.GetStreamAsync("tail"));
        async Task ReadLinesAsync()
        {
            for (var lines = 0; lines < 5;)
            {
                var line = await tail.ReadLineAsync();
                Assert.DoesNotMatch(OtherTenants, line);
                if (line!.Contains("quokka") && line.Contains("\"node_name\":\"h0\"")) lines++;
            }
        }

        await FeedUntilAsync(fleet, ReadLinesAsync());
        (await fleet.Writers[0].AskAsync("cluster", "tokens", "revoke", "one")).Expect(0);

        Assert.DoesNotMatch(OtherTenants, await tail.ReadToEndAsync().WaitAsync(Eventually.Patience));
    }

    private static async Task BrowseAsync(TrialFleet fleet, string token)
    {
        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        var rows = page.GetByRole(AriaRole.Listbox);
        await page.GotoAsync($"http://127.0.0.1:{fleet.Hosts[0].Port}/");
        await page.GetByLabel("Token").FillAsync(token);
        await page.GetByLabel("Token").PressAsync("Enter");

        await Expect(rows).ToContainTextAsync("quokka");
        await Page.Menu.UnfoldAsync(page);
        await Expect(page.Locator("aside nav a"))
            .ToHaveTextAsync(["Logs", "Errors", "Services", "Alerts", "Tail", "Labels"]);
        await page.Locator("aside select").SelectOptionAsync("t2");
        await Expect(rows).ToContainTextAsync("zebra");
        await rows.PressAsync("Enter");
        await Expect(page.Locator(".around .active")).ToContainTextAsync("zebra");
        await page.GetByLabel("Filter").FillAsync("ho");
        await Expect(page.GetByLabel("Suggestions")).ToContainTextAsync("host=");
        await page.Locator("main").GetByRole(AriaRole.Link, new() { Name = "Errors" }).ClickAsync();
        await Expect(page.Locator(".kinds a")).ToContainTextAsync("zebra");
        await Expect(page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);

        (await fleet.Writers[0].AskAsync("cluster", "tokens", "revoke", "two")).Expect(0);
        await page.ReloadAsync();
        await Expect(page.Locator(".locked")).ToContainTextAsync("the token two is revoked");
    }

    private static async Task FeedUntilAsync(TrialFleet fleet, Task work)
    {
        await Eventually.SeeAsync("an answer", async () =>
        {
            await FeedAsync(fleet);
            return work.IsCompleted;
        }, isDone => isDone);
        await work;
    }

    private static Task FeedAsync(TrialFleet fleet) => Task.WhenAll(Animals.Select((animal, i) =>
        File.AppendAllTextAsync(
            fleet.Lines.PathOf("h0", $"t{i}"),
            $"ERROR {string.Join(' ', Enumerable.Repeat(animal, 1 + 3 * i))} fed\n")));
}
