using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Docker;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Setups;

/// <summary>Compose set-ups of Alloy and Promtail in which only the program has changed. Each test follows a team's
/// manual from the start to its last check. <see cref="HostTests"/> does the same for a host with systemd.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Docker)]
public sealed class SetupTests(EngineFixture engine, QueriedLoki loki) : SetupTrial(engine, loki)
{
    private const string Components = "/api/v0/web/components";

    /// <summary>A time that lines carry. Loki accepts it, and no line gets it by chance.</summary>
    private readonly DateTimeOffset _logged =
        DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() - 60);

    private long LoggedNanoseconds => _logged.ToUnixTimeMilliseconds() * 1_000_000;

    [Fact]
    public async Task Alloy_for_Grafana_Cloud_is_checked_in_the_web_UI_and_recovers_from_a_wrong_key()
    {
        var failed = $$"""{"time":{{_logged.ToUnixTimeMilliseconds()}},"level":"error","reqId":"r-1","msg":"no"}""";
        var app = await StartContainerAsync("shop-app-1", $"echo '{failed}'; echo oops >&2", Service, "app");
        await StartContainerAsync("shop-caddy-1", "echo access", Service, "caddy");
        var db = await StartContainerAsync("shop-db-1", "echo checkpoint", Service, "db");
        Sink.Account = "123456:glc_right";
        var command = $"alloy run --server.http.listen-addr=0.0.0.0:{Port} --storage.path={Data} "
            + await CopyAsync("cloud.alloy");
        string[] environment =
            [$"GRAFANA_CLOUD_LOKI_URL={Sink.PushUrl}", "GRAFANA_CLOUD_LOKI_USER=123456", "APP_ENV=prod"];

        await using var rejected = await StartAsAsync(command, [.. environment, "GRAFANA_CLOUD_LOKI_API_KEY=glc_bad"]);
        Assert.Equal(HttpStatusCode.OK, (await RequestAsync("/graph")).Status);
        var token = await ReadGeneratedTokenAsync();
        await Eventually.SeeAsync("the 401 in the web UI",
            () => RequestAsync($"{Components}/loki.write.grafana_cloud", token),
            answer => Has401((string)JsonNode.Parse(answer.Text)!["health"]!["message"]!));
        await Eventually.SeeAsync("the 401 in the log", () => Task.FromResult(rejected.Log), Has401);
        Assert.Equal(0, await rejected.StopAsync());

        await using var weir = await StartAsAsync(command, [.. environment, "GRAFANA_CLOUD_LOKI_API_KEY=glc_right"]);
        await AssertQueryAsync("""{app="storefront"}""", failed, "oops", "access");
        await AssertQueryAsync("""{service="app"} | json | level="error" """, failed);
        await AssertQueryAsync("""{service="app"} | json | reqId="r-1" """, failed);
        await AssertProbeAsync("/-/healthy", "All Alloy components are healthy.");
        // The browser is still signed in.
        await Eventually.SeeAsync("the discovered containers",
            () => RequestAsync($"{Components}/discovery.docker.containers", token), page => page.Text.Contains(db));
        var kept = await Eventually.SeeAsync("the containers that are read",
            () => RequestAsync($"{Components}/loki.source.docker.containers", token), page => page.Text.Contains(app));
        Assert.DoesNotContain(db, kept.Text, StringComparison.Ordinal);

        Assert.Equal(0, await weir.StopAsync());
        Assert.Equal(
            [
                ("""{app="storefront", env="prod", service="app", stream="stderr"}""", "oops"),
                ("""{app="storefront", env="prod", service="app", stream="stdout"}""", failed),
                ("""{app="storefront", env="prod", service="caddy", stream="stdout"}""", "access"),
            ],
            Delivered());
        Assert.Equal(LoggedNanoseconds, Sink.Arrivals.Single(arrival => arrival.Line == failed).Timestamp);
        Assert.DoesNotMatch($"glc_|{token}", rejected.Log + weir.Log);
    }

    [Fact]
    public async Task Promtail_with_structured_logs_answers_every_query_and_outlasts_an_outage_of_Loki()
    {
        var time = _logged.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        var slow = $$"""{"timestamp":"{{time}}","level":"ERROR","logger":"app.pay","tenant_id":"t-1","""
            + """ "request_id":"r-1","event":"agent.execute.failed","latency_ms":1500}""";
        const string Probe = """{"level":"info","logger":"app.health","event":"health.live"}""";
        var trace = $"{time} Traceback\n  File \"a.py\"\nValueError";
        await StartContainerAsync("shop-api-1",
            $"echo '{Probe}'; echo '{slow}'; printf '{trace.Replace("\n", "\\n")}\\n' >&2",
            Project, "shop", Service, "api");
        var db = await StartContainerAsync("shop-db-1", "true", Project, "shop", Service, "db");
        await StartContainerAsync("no-compose", "echo no");
        var command = "promtail -config.file=" + await CopyAsync(
            "promtail.yaml", ("/tmp/positions.yaml", $"{Folder}/positions.yaml"), (": 9080", $": {Port}"));

        await using var weir = await StartAsAsync(command);
        await AssertProbeAsync("/ready", "Ready");
        await AssertQueryAsync("""{service="api"}""", slow, trace);
        await AssertQueryAsync("""{job="docker-containers"} | json | level="error" """, slow);
        await AssertQueryAsync("""{service="api"} | json | tenant_id="t-1" | request_id="r-1" """, slow);
        await AssertQueryAsync("""{service="api"} | json | event=~"agent\\.execute\\..*" """, slow);
        await AssertQueryAsync("""{service="api"} |= "Traceback" """, trace);
        await AssertQueryAsync(
            """{service="api"} | json | __error__="" | latency_ms > 1000 | line_format "{{.latency_ms}}ms" """,
            "1500ms");
        await AssertQueryAsync(
            """sum by (service) (count_over_time({job="docker-containers"} | json | level="error" [1h]))""", "1");
        Assert.Contains("tenant_id", (await AskLokiAsync("labels"))!.AsArray().Select(name => (string?)name));
        var targets = JsonNode.Parse((await RequestAsync("/targets")).Text)!.ToJsonString();
        Assert.Contains(db, targets, StringComparison.Ordinal);
        await AssertCountedAsync("promtail_sent_bytes_total");

        await Sink.LeaveAsync();
        await LogAsync(db, "checkpoint");
        await Eventually.SeeAsync("the outage in the status",
            () => WeirCommand.RunAsync("status", "--check", $"--addr=127.0.0.1:{Port}"), run => run.ExitCode == 1);
        Assert.Equal(0, await weir.StopAsync());
        await Sink.ReturnAsync();
        await using var restarted = await StartAsAsync(command);
        await AssertQueryAsync("""{service="db"}""", "checkpoint");

        Assert.Equal(0, await restarted.StopAsync());
        const string Api = """{container="shop-api-1", job="docker-containers", """;
        Assert.Equal(
            [
                (Api + """level="error", logger="app.pay", logstream="stdout", service="api", tenant_id="t-1"}""",
                    slow),
                (Api + """logstream="stderr", service="api"}""", trace),
                ("""{container="shop-db-1", job="docker-containers", logstream="stdout", service="db"}""",
                    "checkpoint"),
            ],
            Delivered());
        Assert.Equal(LoggedNanoseconds, Sink.Arrivals.Single(arrival => arrival.Line == slow).Timestamp);
    }

    [Fact]
    [Needs(Need.Prometheus)]
    public async Task A_migration_to_Alloy_passes_its_acceptance_checks_and_leaves_positions_for_a_rollback()
    {
        await using var prometheus = await PrometheusServer.StartAsync($$"""
            scrape_configs:
              - {job_name: alloy, scrape_interval: 1s, static_configs: [{targets: ["127.0.0.1:{{Port}}"]}]}
            """);
        var web = await StartContainerAsync("shop-web-1", "echo out; echo err >&2", Project, "shop", Service, "web");
        var command = $"alloy run {await CopyAsync("river-mended.alloy")} --storage.path={Data} "
            + $"--server.http.listen-addr=0.0.0.0:{Port}";

        await using var weir = await StartAsAsync(command);
        await AssertProbeAsync("/-/ready", "Alloy is ready.");
        await AssertProbeAsync("/metrics", "alloy_build_info");
        await AssertQueryAsync("""{job="docker"}""", "out", "err");
        Assert.Equal("""["web"]""", (await AskLokiAsync("label/compose_service/values"))!.ToJsonString());
        await AssertCountedAsync("loki_source_docker_target_entries_total", "loki_write_sent_bytes_total");
        await prometheus.UntilAsync(
            """sum(loki_write_sent_entries_total and on (job) up{job="alloy"} == 1)""", 2, Patience, () => weir.Log);
        Assert.Equal(0, await weir.StopAsync());

        await LogAsync(web, "while stopped");
        await using var restarted = await StartAsAsync(command);
        await AssertQueryAsync("""{compose_service="web"}""", "out", "err", "while stopped");

        Assert.Equal(0, await restarted.StopAsync());
        var stream = $$"""{compose_project="shop", compose_service="web", container_id="{{web}}", """
            + """container_name="shop-web-1", job="docker", stream=""";
        Assert.Equal(
            [
                ($"{stream}\"stderr\"}}", "err"), ($"{stream}\"stdout\"}}", "out"),
                ($"{stream}\"stdout\"}}", "while stopped"),
            ],
            Delivered());
        var positions = await File.ReadAllTextAsync($"{Data}/loki.source.docker.containers/positions.yml");
        Assert.Contains(web, positions, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_Alloy_file_with_Promtails_habits_runs_and_its_troubleshooting_steps_work()
    {
        const string Json = """{"level":"error","msg":"failed"}""";
        var web = await StartContainerAsync(
            "shop-web-1", $"echo out; echo '{Json}' >&2", Project, "shop", Service, "web");
        var single = await StartContainerAsync("single", "echo alone");
        var file = await CopyAsync("river.alloy");
        // The flag gives the test a free port. ReplacementImageTests has the port of the server block.
        var command = $"alloy run --config.file={file} --server.http.listen-addr=0.0.0.0:{Port}";

        await using var weir = await StartAsAsync(command);
        await AssertProbeAsync("/metrics", "alloy_build_info");
        await AssertQueryAsync("""{job="docker"}""", "out", Json, "alone");
        await AssertQueryAsync("""{compose_service="web"}""", "out", Json);
        await AssertQueryAsync("""{job="docker", stream="stderr"}""", Json);
        await AssertCountedAsync("loki_source_docker_target_entries_total", "loki_write_sent_entries_total");
        Assert.Equal(0, (await RunAsAsync($"alloy validate {file}")).ExitCode);
        Assert.Equal(0, await weir.StopAsync());

        // The manual's filter for noisy services is a template, which matches no line as a regular expression.
        const string Drop = """stage.drop { expression = "{{ .container_name | contains(\"debug\") }}" }""";
        await CopyAsync("river.alloy", ("stage.docker {}", $"stage.docker {{}}\n{Drop}"));
        await LogAsync(single, "later");
        await using var restarted = await StartAsAsync($"{command} --log.level=debug");
        await AssertQueryAsync("""{container="single"}""", "alone", "later");

        Assert.Equal(0, await restarted.StopAsync());
        Assert.Matches("level=debug .*container=/?single", restarted.Log);
        var shop = """{compose_project="shop", compose_service="web", container="shop-web-1", """
            + $"container_id=\"{web}\", job=\"docker\", stream=";
        var alone = $$"""{container="single", container_id="{{single}}", job="docker", stream="stdout"}""";
        Assert.Equal(
            [($"{shop}\"stderr\"}}", Json), ($"{shop}\"stdout\"}}", "out"), (alone, "alone"), (alone, "later")],
            Delivered());
    }

    private static bool Has401(string text) => Regex.IsMatch(text, @"status[ =]401\b");

    /// <summary>Reads the file that the command on the login page prints.</summary>
    private async Task<string> ReadGeneratedTokenAsync()
    {
        using var client = new HttpClient();
        using var answer = await client.GetAsync($"http://127.0.0.1:{Port}{Components}");
        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        var command = Uri.UnescapeDataString(answer.Headers.GetValues(AdminAccess.CommandHeader).Single());
        return (await File.ReadAllTextAsync(command.Split(" cat ")[1])).Trim();
    }
}
