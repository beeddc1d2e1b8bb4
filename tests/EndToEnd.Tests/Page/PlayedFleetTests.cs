using Microsoft.Playwright;
using Weir.Support;
using static Microsoft.Playwright.Assertions;

namespace Weir.EndToEnd.Tests.Page;

/// <summary>Screens and buttons in states of a fleet that take long to produce.</summary>
[Needs(Need.Chromium)]
public sealed class PlayedFleetTests : PlayedNode
{
    private const string Finding = """
        {"id":"d","name":"DiskFull","state":"firing","check":"disk","labels":{"alertname":"DiskFull"},
         "annotations":{},"since":"2026-01-01T00:00:00Z"}
        """;

    public PlayedFleetTests() => Answers["cluster"] = DescribeCluster(isWriterUp: true);

    [Fact]
    public async Task A_discard_names_the_tenant_and_the_backlog_of_all_nodes()
    {
        await OpenAsync("lanes");

        await Button("Discard").Last.ClickAsync();

        await Expect(Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("of the tenant shop");
        await Expect(Page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("4.0 MiB on 2 nodes");
    }

    [Fact]
    public async Task A_pause_names_the_writer_that_it_has_not_reached()
    {
        Answers["lanes/busy/pause"] = """{"unreached_writers":["w2"]}""";
        await OpenAsync("lanes/busy");

        await Button("Pause").ClickAsync();

        await Expect(Notice.Locator(".wrong")).ToContainTextAsync("The writer w2 is unreachable");
    }

    [Theory]
    [InlineData("reader", 0)]
    [InlineData("operator", 1)]
    public async Task Only_an_operator_gets_the_buttons_that_change_something(string role, int buttons)
    {
        Answers["tokens/self"] = $$"""{"role":"{{role}}","tenants":[]}""";
        Answers["deadletters"] = $"[{DescribeLetter(1, "too_old", "too old")}]";
        await Page.AddInitScriptAsync($"sessionStorage.setItem('weir-token', 'weir-{role}-1')");

        await OpenAsync("lanes/busy");
        await Expect(Main).ToContainTextAsync("Rate limited");
        await Expect(Button("Pause").Or(Button("Retry now"))).ToHaveCountAsync(2 * buttons);
        await OpenAsync("cluster");
        await Expect(Main).ToContainTextAsync("web-1");
        await Expect(Button("Drain")).ToHaveCountAsync(4 * buttons);
        await OpenAsync("deadletters");
        await Expect(Button("Export")).ToBeVisibleAsync();
        await Expect(Button("Send again")).ToHaveCountAsync(buttons);
    }

    [Theory]
    [InlineData("rate limited", 1)]
    [InlineData("no endpoint", 5)]
    [InlineData("web-2", 1)]
    public async Task The_search_of_lanes_finds_the_words_of_the_table(string text, int rows)
    {
        await OpenAsync("lanes");

        await Page.GetByRole(AriaRole.Searchbox).FillAsync(text);

        await Expect(Main.Locator("tbody")).ToHaveCountAsync(rows);
    }

    [Fact]
    public async Task A_drained_host_has_no_backlog_and_a_lost_writer_outdates_the_test_of_the_paths()
    {
        Answers["cluster/check"] = """
            {"started_at":"2026-01-01T00:00:00Z","verdict":"survives","summary":["The fleet survives."],"notes":[],
             "groups":[{"is_writer":true,"count":1,"names":["w2"],"paths":[]}]}
            """;
        Answers["hosts"] = """{"hosts":[{"id":"drained","status":"stopped","backlog_bytes":0}],"total":1}""";
        await OpenAsync("cluster");
        await Expect(Page.Locator(".tolerance")).ToHaveTextAsync("The fleet survives.");

        Answers["cluster"] = DescribeCluster(isWriterUp: false);

        await Expect(Page.Locator(".tolerance"))
            .ToHaveTextAsync("The result is outdated: the fleet has since lost w2.");
        await Expect(Backlog("drained")).ToHaveTextAsync("–");
        await Expect(Backlog("web-1")).ToHaveTextAsync("7 fragments");

        ILocator Backlog(string node) => Main.Locator("tr", new() { HasText = node }).Locator("[data-name=Backlog]");
    }

    [Fact]
    public async Task X_ray_on_a_writer_points_to_the_hosts()
    {
        Answers["components"] = "[]";

        await OpenAsync("xray");

        await Expect(Main).ToContainTextAsync("The pipelines run on the hosts");
    }

    [Fact]
    public async Task Dead_letters_have_one_card_for_each_cause_and_are_all_sent_again()
    {
        var old = Enumerable.Range(1, 999).Select(id => DescribeLetter(
            id, "too_old", (id % 2 == 0 ? $"{id} errors like: " : "")
                + $"entry for stream '{{app='{(char)('a' + id % 26)}'}}' has timestamp too old: {id}"));
        Answers["deadletters"] = $"[{string.Join(',', old)},{DescribeLetter(1000, "too_long", "too long")}]";
        Answers["deadletters?limit=1000&after=1000"] = $"[{DescribeLetter(1001, "too_long", "too long")}]";
        Answers["deadletters/1"] = $$"""{"entries":[{"line":"{{new string('x', 900)}}","stream":"{}"}]}""";
        Answers["deadletters/resend"] = """{"resent":1}""";
        await OpenAsync("deadletters");
        await Expect(Page.Locator(".groups > li")).ToHaveCountAsync(2);
        await Button("Show a sample").First.ClickAsync();
        await Expect(Page.Locator(".lines")).ToContainTextAsync("xxx");
        await Geometry.AssertAtBothWidthsAsync(Page);

        await Button("Send all again").DblClickAsync();

        await Expect(Notice).ToContainTextAsync("sent again");
        Assert.Equal(2, Posts.Count);
        Assert.Contains("[1001]", Posts.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_search_that_hides_a_finding_says_so()
    {
        Answers["alerts"] = DescribeAlerts(Finding, "");
        await OpenAsync("alerts");

        await Page.GetByRole(AriaRole.Searchbox).FillAsync("other");

        await Expect(Page.Locator(".hosts")).ToContainTextAsync("none that match");
        await Expect(Main).Not.ToContainTextAsync("No findings");
    }

    [Fact]
    public async Task A_click_at_the_same_place_does_not_reach_the_row_that_has_moved_there()
    {
        static string Silence(string id) => $$"""{"id":"{{id}}","matchers":{"a":"b"},"ends_at":"2030-01-01"}""";
        await Page.Clock.InstallAsync();
        Answers["alerts"] = DescribeAlerts("", $"{Silence("one")},{Silence("two")}");
        Answers["alerts/unsilence"] = "{}";
        await OpenAsync("alerts");
        await Button("End silence").First.HoverAsync();
        await Page.Clock.PauseAtAsync(TimeProvider.System.GetUtcNow().UtcDateTime.AddHours(1));
        await Page.Mouse.DownAsync();
        Answers["alerts"] = DescribeAlerts("", Silence("two"));
        await Page.Mouse.UpAsync();
        await Expect(Button("End silence")).ToHaveCountAsync(1);

        await Page.Mouse.DownAsync();
        await Page.Mouse.UpAsync();

        await Expect(Button("End silence")).ToBeDisabledAsync();
        await Page.Clock.RunForAsync(2000);
        await Expect(Button("End silence")).ToBeEnabledAsync();
        Assert.Equal(["alerts/unsilence?id=one"], Posts);
    }

    [Fact]
    public async Task A_stopped_service_is_named_and_a_finished_run_is_not()
    {
        await OpenAsync("tail");

        var text = await Page.EvaluateAsync<string>("""
            async () => (await import('/page/screens/flow-troubles.js')).describeExcused([
              { id: 'db', name: 'db', state: 'exited' }, { id: 'web', name: 'web', state: 'running' },
              { id: 'job', name: 'job', state: 'exited', is_finished_run: true },
            ], [])
            """);

        Assert.Equal("Stopped: db.", text);
    }

    [Fact]
    public async Task An_address_with_a_lone_percent_sign_opens_and_the_filter_of_Tail_is_in_the_address()
    {
        await OpenAsync("tail/100%");

        await Page.GetByLabel("Which lines").FillAsync("50% done?");
        await Page.Keyboard.PressAsync("Enter");
        await Page.WaitForURLAsync(url => url.Contains("selector=", StringComparison.Ordinal));
        await Page.ReloadAsync();

        await Expect(Page.GetByLabel("Which lines")).ToHaveValueAsync("50% done?");
    }

    [Fact]
    public async Task The_field_has_the_focus_again_after_a_wrong_token()
    {
        await Page.RouteAsync("**/api/**", route => route.FulfillAsync(new()
        {
            Status = 401, Body = "no", Headers = [new("WWW-Authenticate", "Bearer realm=\"weir\"")],
        }));
        await OpenAsync("lanes");

        await Page.GetByLabel("Token").FillAsync("wrong");
        await Page.Keyboard.PressAsync("Enter");

        await Expect(Main).ToContainTextAsync("rejected this token");
        await Expect(Page.GetByLabel("Token")).ToBeFocusedAsync();
    }

    private static string DescribeAlerts(string alerts, string silences) => $$"""
        {"is_configured":true,"role":"standalone","alerts":[{{alerts}}],"history":[],"silences":[{{silences}}],
         "missing_nodes":[],"unchecked":[],"notes_on_findings":[]}
        """;

    private static string DescribeLetter(int id, string reason, string detail) => $$"""
        {"id":{{id}},"node":"web-1","endpoint":"loki","tenant":"","reason":"{{reason}}","detail":"{{detail}}",
         "entries":1,"line_bytes":9,"status_code":400,"at":"2026-01-01T00:00:00Z"}
        """;

    private static string DescribeCluster(bool isWriterUp)
    {
        string[] members =
        [
            DescribeNode("w1", "writer"), DescribeNode("w2", "writer"), DescribeNode("web-1", "agent"),
            DescribeNode("web-2", "agent"), DescribeNode("drained", "agent", "left"),
        ];
        string[] lanes =
        [
            DescribeLane("busy", "web-1", "throttled", 9), DescribeLane("old", "web-2", "orphaned", 4 << 20),
            .. "abc".Select(id => DescribeLane($"{id}", "web-1", "orphaned", 999)),
            DescribeLane("old", "web-1", "orphaned", 349),
        ];
        return $$"""
            {"node":"w1","members":[{{string.Join(',', members)}}],"lanes":[{{string.Join(',', lanes)}}],"shards":[],
             "page":{"names":{},"nodes":5,"total":5,"offset":0},"writer_cluster":{"leader":"w1","members":[
              {"id":"w2","name":"w2","status":"up","is_reachable":{{(isWriterUp ? "true" : "false")}} }] } }
            """;
    }

    private static string DescribeNode(string name, string role, string condition = "alive") => $$"""
        {"id":"{{name}}","name":"{{name}}","roles":["{{role}}"],"version":"1","condition":"{{condition}}",
         "is_healthy":true,"unhealthy":[],"degraded":[],"uptime_seconds":9,"components":1,
         "spool":{"bytes":9,"bytes_max":99999999999,"fragments":7} }
        """;

    private static string DescribeLane(string id, string node, string state, int bytes) => $$"""
        {"id":"{{id}}","node":"{{node}}","state":"{{state}}","backlog_bytes":{{bytes}},"partition":0,"tenant":"shop",
         "endpoint":"loki","destination":"loki.write.main","lag_seconds":1}
        """;
}
