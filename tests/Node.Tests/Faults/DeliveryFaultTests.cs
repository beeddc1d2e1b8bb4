using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

/// <summary>Problems of lanes and destinations, from the configuration to <c>weir status --check</c>.</summary>
[Trait("Kind", "Slow")]
public sealed class DeliveryFaultTests : DeliveryTrial
{
    private const string Shop = "tenant { id = \"shop\" }\n";
    private const string Fields = "stage.regex { expression = \"(?P<word>.+)\" }\n";

    private string LaneId => LanePauses.IdOf(Running.Delivery.Lanes[0].Lane);

    [Fact]
    [Provokes("lane.tenant_held")]
    public async Task Held_lines_without_a_tenant_are_delivered_once_the_endpoint_has_a_tenant_id()
    {
        Append("held");
        await StartAsync(Configure(Shop));
        await ExpectProblemsAsync("lane.tenant_held");

        await ReloadAsync(Configure(Shop + "tenant_id = \"shop\""));

        await ExpectLineAsync("held");
        await ExpectHealthyAsync();
        Assert.Equal("shop", Assert.Single(Loki.Pushes).Tenant);
    }

    [Fact]
    public async Task The_backlog_of_a_tenant_that_has_moved_is_delivered_by_the_printed_command()
    {
        const string Skip = "other_tenants = \"skip\"\n", Ads = "tenant { id = \"ads\" }\n";
        const string ToShop = "stage.tenant { value = \"shop\" }";
        await StartAsync(Configure(Skip + Shop, CreateOther(Ads), ToShop));
        Append("first");
        await ExpectLineAsync("first");
        var lane = LaneId;
        // The node lists a new lane a moment later, and "first" must not pass for the backlog.
        await UntilAsync("an empty lane", () => Running.Delivery.Lanes.All(status => status.BacklogFragments == 0));
        await UntilAsync("the pause", async () => await AskAsync("lanes", "pause", lane) == 0);
        Append("last");
        await UntilAsync("a backlog", () => Running.Delivery.Lanes.Any(status => status.BacklogFragments > 0));
        await ReloadAsync(Configure(Skip + Ads, CreateOther(Shop), ToShop));
        await AskAsync("lanes", "resume", lane);
        await ExpectProblemsAsync("lane.tenant_held");
        Assert.DoesNotContain("other_tenants", $"{Output}");

        var printed = $"{Output}".Split('`').First(part => part.Contains("weir lanes move"));
        Assert.Equal(0, await AskAsync(printed.Split(' ')[1..5]));

        await ExpectLineAsync("last");
        await ExpectHealthyAsync();

        static string CreateOther(string tenant) =>
            $"endpoint {{\n name = \"new\"\n url = \"http://127.0.0.1:1/other\"\n {Skip}{tenant}}}";
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("endpoint { url = \"http://127.0.0.1:1/other\" }", true)]
    [Trait("Kind", "Wording")]
    public async Task A_move_is_offered_only_if_there_is_another_endpoint(string other, bool isOffered)
    {
        Append("held");
        await StartAsync(Configure(Shop, other));
        await ExpectProblemsAsync("lane.tenant_held");

        await AskAsync("status");

        Assert.Equal(isOffered, $"{Output}".Contains("lanes move"));
    }

    [Theory]
    [InlineData(Shop + "other_tenants = \"skip\"", "tenant_id = \"a\"", "", "lane.unrouted")]
    [InlineData("tenants_file = \"none.yaml\"", "", "", "destination.tenants_file_unusable", "lane.tenant_unusable")]
    [InlineData("", "max_tenants = 1", Fields + "stage.tenant { source = \"word\" }", "destination.too_many_tenants",
        "rejected.retrying")]
    [InlineData("", "cardinality_guard { max_values_per_label = 2 }",
        Fields + "stage.labels { values = { word = \"\" } }", "destination.high_cardinality")]
    [Provokes("lane.unrouted", "destination.tenants_file_unusable", "destination.too_many_tenants")]
    [Provokes("destination.high_cardinality")]
    public async Task A_mistake_has_its_code(string endpoint, string component, string stages, params string[] codes)
    {
        Append("a", "b", "c", "d", "e");

        await StartAsync(Configure(endpoint, component, stages));

        await ExpectProblemsAsync(codes);
    }

    [Fact]
    [Provokes("lane.behind", "lane.paused", "lane.orphaned")]
    public async Task A_backlog_without_an_error_says_why_it_waits()
    {
        (Answer, Step) = (new TaskCompletionSource<PushAnswer>().Task, TimeSpan.FromSeconds(30));
        Append("one");
        await StartAsync(Configure("name = \"a\""));
        await ExpectProblemsAsync("lane.behind");
        await UntilAsync("an error", async () => await AskAsync("status", "--check", "error") == 1);

        await AskAsync("lanes", "pause", LaneId);
        await ExpectProblemsAsync("lane.paused");
        await AskAsync("lanes", "resume", LaneId);
        await StopAsync();
        await StartAsync(Configure("name = \"b\"\ntenant_id = \"b\""));
        await ExpectProblemsAsync("lane.orphaned");
    }

    [Fact]
    [Provokes("lane.no_backend")]
    public async Task A_load_balancer_without_backends_says_why_its_lane_waits()
    {
        Append("one");

        await StartAsync(Configure().Replace("loki.write.w.receiver", "otelcol.receiver.loki.l.receiver") + """
            otelcol.receiver.loki "l" {
              output { logs = [otelcol.exporter.loadbalancing.b.input] }
            }
            otelcol.exporter.loadbalancing "b" {
              protocol { otlp { client { } } }
              resolver { static { hostnames = [] } }
            }
            """);

        await UntilAsync("the lane", async () => await CheckAsync() == 1 && $"{Output}".Contains("[lane.no_backend]"));
    }

    [Fact]
    [Provokes("rejected.dead_letters")]
    public async Task Rejected_entries_are_a_problem_until_they_are_resent()
    {
        Respond(400, "entry at 12:00:00.260 is invalid");
        Append("one");
        await StartAsync(Configure());
        await ExpectProblemsAsync("rejected.entries");

        Respond(204);
        Time.Skip(LaneStatus.Lately);
        await ExpectProblemsAsync("rejected.dead_letters");
        await AskAsync("deadletters", "resend", "--all");
        await ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("", 260, "rejected.ingestion_blocked", "Loki had blocked ingestion")]
    [InlineData("max_backoff_retries = 1", 503, "rejected.retries_exhausted", "the retries were used up")]
    [Provokes("rejected.retrying", "rejected.retried", "rejected.retries_exhausted")]
    public async Task A_rejection_that_passes_is_a_warning_and_then_only_a_note_that_survives_a_restart(
        string endpoint, int status, string code, string cause)
    {
        Respond(status);
        Append("one");
        await StartAsync(Configure(endpoint));
        await ExpectProblemsAsync(code, "rejected.retrying");
        Assert.Equal(0, await AskAsync("status", "--check", "error"));
        await UntilAsync("the next step", async () =>
            await AskAsync("deadletters", "--json") == 0 && $"{Output}".Contains("\"next_step\": \"Weir "));

        Respond(204);
        Append("two");
        await ExpectHealthyAsync();
        await UntilAsync(
            "the note", async () => await AskAsync("status") == 0 && $"{Output}".Contains("[rejected.retried]"));
        await StopAsync();
        await StartAsync(Configure(endpoint));

        await ExpectHealthyAsync();
        await AskAsync("status");
        Assert.Contains(cause, $"{Output}".ReplaceLineEndings(" "));
    }

    [Fact]
    [Provokes("delivery.unverified")]
    [Provokes("delivery.possibly_lost")]
    public async Task Unverified_lines_are_a_note_and_a_warning_once_Loki_rejects_late_lines()
    {
        var configuration = Configure("time_sharding = false", stages: """
            stage.regex { expression = "(?P<app>[a-z]+) (?P<time>[0-9]+)" }
            stage.labels { values = { app = "" } }
            stage.timestamp {
              source = "time"
              format = "Unix"
            }
            """);
        Step = TimeSpan.FromSeconds(1);
        AppendUnprovable();
        await StartAsync(configuration);
        await ExpectOutputAsync("delivery.unverified", "status");
        await ExpectOutputAsync("All 24 lines", "status");
        Assert.DoesNotContain("are delivered", $"{Output}".Split('\n')[0]);
        Assert.Equal(0, await CheckAsync());

        var oldest = Time.GetUtcNow().AddHours(-1);
        Respond(400, $"entry too far behind, oldest acceptable timestamp is: {oldest:s}Z, total ignored: 1 "
            + $"out of 1 for stream: {{app=\"a\", filename=\"{Folder.FullName}/a.log\"}}");
        Append([$"a {Time.GetUtcNow().AddHours(-5).ToUnixTimeSeconds()}"]);
        await ExpectOutputAsync("rejected.too_far_behind", "status");
        Respond(204);
        AppendUnprovable();
        await ExpectOutputAsync("delivery.possibly_lost", "status");
        await StopAsync();
        await StartAsync(configuration);

        await ExpectOutputAsync("delivery.possibly_lost", "status");
        await ExpectOutputAsync("unverified: ", "ledger");

        // Too long for paced requests, so Loki may shard them, and too old for a query to show them.
        void AppendUnprovable() => Append(
            [.. Enumerable.Repeat($"b {Time.GetUtcNow().AddHours(-5).ToUnixTimeSeconds()} ".PadRight(256 << 10), 24)]);

        Task ExpectOutputAsync(string text, params string[] command) => UntilAsync(text, async () =>
        {
            await AskAsync(command);
            return Output.ToString().Contains(text, StringComparison.Ordinal);
        });
    }

    [Fact]
    [Provokes("spool.stranded_lines")]
    public async Task Held_lines_without_a_pipeline_are_a_problem_until_it_is_back()
    {
        var port = LoopbackPort.Pick();
        const string Process = """
            loki.process "p" {
              stage.multiline {
                firstline     = "^E"
                max_wait_time = "24h"
              }
              forward_to = [loki.write.out.receiver]
            }
            """;
        await StartAsync($$"""
            {{Process}}
            loki.source.api "a" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{port}}
              }
              labels     = { job = "a" }
              forward_to = [loki.process.p.receiver]
            }
            """);
        using var http = new HttpClient();
        using var line = new StringContent("E held");
        await UntilAsync("the push", async () => await Record.ExceptionAsync(
            () => http.PostAsync($"http://127.0.0.1:{port}/loki/api/v1/raw", line)) is null);
        await StopAsync();

        await StartAsync("");
        await ExpectProblemsAsync("spool.stranded_lines");
        await ReloadAsync(Process);

        await ExpectLineAsync("E held");
        await ExpectHealthyAsync();
    }
}
