using System.Text;
using Microsoft.Playwright;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Node.Operate.Series;
using Weir.Node.OperatingSystem.Logging;
using Weir.Support;
using Xunit.Abstractions;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>Two hosts send through a writer to a real Prometheus. Both send the series of <c>shared</c>, and only
/// the tenant <c>zoo</c> has <c>walrus</c>.</summary>
[Needs(Need.Namespaces, Need.Prometheus, Need.Chromium)]
public sealed class SeriesReportTests(ITestOutputHelper output)
{
    private const string Receiver = "prometheus.remote_write.default.receiver";
    private const string NodeToken = "the-token-of-this-node";
    private const string All = """count({__name__=~".+"})""";

    private const int Requests = 3500, Shared = 300, Routes = 20, Quokkas = 7;

    /// <summary>The series in Prometheus: the above, 5 of each histogram, and 7 more of each host.</summary>
    private const int Total = 2 * (Requests + 5 * Routes + Quokkas + 7) + Shared;

    [Fact]
    public Task The_report_agrees_with_Prometheus_and_the_printed_rules_save_what_they_say() =>
        TrialFleet.TryAsync(output, CompareAsync);

    [Fact]
    public Task A_host_that_is_enrolled_for_one_tenant_counts_for_that_tenant_and_for_no_other() =>
        TrialFleet.TryAsync(output, async fleet =>
        {
            await using var prometheus = await PrometheusServer.StartAsync();
            await AddWriterAsync(fleet, prometheus);
            await fleet.StartAsync(writers: 1, hosts: 0);
            await fleet.GrowAsync(writers: 1, hosts: 1);
            var writer = fleet.Writers[0];
            Configure(fleet, fleet.Hosts[0]);
            await fleet.Hosts[0].JoinAsync((await writer.ClusterAsync("token", "--tenant", "main")).Expect(0));
            await prometheus.UntilAsync("count(shared)", Shared, Eventually.Patience, () => writer.Log);

            Assert.Equal(["main"], (await AskAsync(writer)).Groups.Select(group => group.Tenant));
        });

    private static async Task CompareAsync(TrialFleet fleet)
    {
        // The samples of the shared series arrive from two hosts, in any order.
        await using var prometheus =
            await PrometheusServer.StartAsync("storage: { tsdb: { out_of_order_time_window: 1m } }\n");
        await StartAsync(fleet, prometheus);
        var writer = fleet.Writers[0];
        await prometheus.UntilAsync(All, Total, Eventually.Patience, () => writer.Log);

        var report = await AskAsync(writer);

        Assert.Equal(["main", "park", "zoo"], report.Groups.Select(group => group.Tenant));
        foreach (var row in report.Groups.SelectMany(group => group.Rows))
        {
            var held = await prometheus.NumberAsync($$"""count({__name__=~"{{row.Name}}(_bucket|_sum|_count)?"})""");
            fleet.Say($"{row.Name}: {row.Series} reported, {held} in Prometheus");
            Assert.InRange(row.Series, held * (row.IsEstimate ? 0.98 : 1), held * (row.IsEstimate ? 1.02 : 1));
        }

        Assert.InRange(report.Groups.Sum(group => group.Series), Total * 98 / 100, Total * 102 / 100);
        Assert.Equal(["requests_total"], report.Groups[0].Rows.Where(row => row.IsEstimate).Select(row => row.Name));
        var nodes = (await AskAsync(writer, "shared", "--by", "node")).Groups.Single();
        Assert.Equal([Shared, Shared, Shared], nodes.Rows.Select(row => row.Series).Append(nodes.Series));
        await ReadAsTenantAsync(fleet);

        // The first rule is a new component, and the second goes into it.
        var left = Total - await DropAsync(fleet, "latency", (text, rule) =>
            text.Replace(Receiver, "prometheus.relabel.drop_metrics.receiver", StringComparison.Ordinal) + rule);
        await ExpectFreshAsync(prometheus, left, writer);
        left -= await DropAsync(fleet, "shared|walrus", (text, rule) => $"{text[..text.LastIndexOf('}')]}{rule}\n}}");
        await ExpectFreshAsync(prometheus, left, writer);
        Assert.Equal(Total - 10 * Routes - Shared - 2, left);
    }

    /// <summary>A series that a rule drops gets no stale marker, so this counts those with a recent sample.</summary>
    private static async Task ExpectFreshAsync(PrometheusServer prometheus, long series, FleetNode writer) =>
        await prometheus.UntilAsync(
            """count(last_over_time({__name__=~".+"}[5s]))""", series, Eventually.Patience, () => writer.Log);

    /// <returns>The series that the rule claims to save.</returns>
    private static async Task<long> DropAsync(TrialFleet fleet, string regex, Func<string, string, string> paste)
    {
        var answer = await AskAsync(fleet.Writers[0], "--drop", regex);
        var printed = (await fleet.Writers[0].AskAsync("series", "--drop", regex)).Expect(0);
        fleet.Say(printed);
        Assert.Equal(["h0", "h1"], answer.Drop!.Rules.Single().Nodes);
        foreach (var host in fleet.Hosts)
        {
            host.Configuration = paste(host.Configuration, printed);
            await File.WriteAllTextAsync(Path.Combine(fleet.Folder, $"{host.Name}.alloy"), host.Configuration);
            (await Machine.RunAsync(host.Asking(NodeToken, "reload"))).Expect(0);
        }

        return answer.Groups.Sum(group => group.Saved!.Series);
    }

    private static async Task ReadAsTenantAsync(TrialFleet fleet)
    {
        var host = fleet.Hosts[0];
        var token = (await fleet.Writers[0].ClusterAsync("token", "--reader", "--name=p", "--tenant=park")).Expect(0);
        Task<CommandResult> RunAsync(string words) => Machine.RunAsync(host.Asking(token, words.Split()));
        var said = await Eventually.SeeAsync("the token", () => RunAsync("series --json"), one => one.ExitCode == 0);

        Assert.Equal(2 * Quokkas, Parse(said.Output).Groups.Single().Series);
        Assert.DoesNotMatch("walrus|zoo|main|requests", said.Output + (await RunAsync("series --by tenant")).Expect(0));
        (await RunAsync("series walrus")).Expect(1);
        (await RunAsync("series --tenant zoo")).Expect(2, "403");
        (await RunAsync("series --drop quokka")).Expect(2, "403");

        await using var browser = await Chromium.StartAsync();
        var page = await browser.OpenAsync();
        await page.GotoAsync($"http://127.0.0.1:{host.Port}/#/labels");
        await page.GetByLabel("Token").FillAsync(token);
        await page.GetByLabel("Token").PressAsync("Enter");
        await page.GetByRole(AriaRole.Button, new() { Name = "Count series" }).ClickAsync();
        await page.GetByRole(AriaRole.Button, new() { Name = "Labels of quokka" }).ClickAsync();
        await page.GetByRole(AriaRole.Listitem).GetByText("<img src=x>").WaitForAsync();
        await Expect(page.Locator("main")).Not.ToContainTextAsync("walrus");
    }

    private static async Task StartAsync(TrialFleet fleet, PrometheusServer prometheus)
    {
        await AddWriterAsync(fleet, prometheus);
        await fleet.GrowAsync(writers: 1, hosts: 2);
        foreach (var host in fleet.Hosts) Configure(fleet, host);
        await fleet.StartAsync(writers: 1, hosts: 2);
    }

    private static async Task AddWriterAsync(TrialFleet fleet, PrometheusServer prometheus)
    {
        await fleet.GrowAsync(writers: 1, hosts: 0);
        fleet.Writers[0].Machine.LetOut(prometheus.Address.Port);
        fleet.Writers[0].Configuration += $$"""
            prometheus.remote_write "default" {
              endpoint {
                url     = "{{prometheus.Address}}api/v1/write"
                headers = { "X-Scope-OrgID" = "main" }
              }
            }
            """;
    }

    private static void Configure(TrialFleet fleet, FleetNode host)
    {
        host.Variables.Add($"WEIR_TOKEN={NodeToken}");
        host.Flags.Add("--stability.level=experimental");
        host.Configuration += DescribeHost(fleet, host.Name);
    }

    private static string DescribeHost(TrialFleet fleet, string name)
    {
        var path = Path.Combine(fleet.Folder, $"{name}.prom");
        File.WriteAllLines(path,
        [
            .. Enumerable.Range(0, Requests).Select(i => $$"""requests_total{user="{{i}}"} 1"""),
            .. Enumerable.Range(0, Shared).Select(i => $$"""shared{instance="both",disk="{{i}}"} 1"""),
            .. Enumerable.Range(0, Quokkas).Select(i => $$"""quokka{team="park",id="<img src=x>{{i}}"} 1"""),
            "# TYPE latency histogram",
            .. Enumerable.Range(0, Routes).SelectMany(i => (string[])
            [
                .. "1 2 +Inf".Split().Select(le => $$"""latency_bucket{route="{{i}}",le="{{le}}"} 1"""),
                $$"""latency_sum{route="{{i}}"} 1""", $$"""latency_count{route="{{i}}"} 1""",
            ]),
            """walrus{team="zoo"} 1""",
            "threads_count 1",
        ]);
        return $$"""
            local.file "page" { filename = "{{path}}" }
            prometheus.exporter.static "app" { text = local.file.page.content }
            discovery.relabel "app" {
              targets = prometheus.exporter.static.app.targets
              rule {
                target_label = "instance"
                replacement  = "{{name}}"
              }
            }
            prometheus.scrape "app" {
              targets         = discovery.relabel.app.output
              honor_labels    = true
              scrape_interval = "2s"
              scrape_timeout  = "2s"
              forward_to      = [{{Receiver}}]
            }
            prometheus.remote_write "default" { tenant_label = "team" }

            """;
    }

    private static async Task<SeriesAnswer> AskAsync(FleetNode node, params string[] arguments) =>
        Parse((await node.AskAsync(["series", "--json", .. arguments])).Expect(0));

    private static SeriesAnswer Parse(string json) => JsonText.Read<SeriesAnswer>(Encoding.UTF8.GetBytes(json));
}
