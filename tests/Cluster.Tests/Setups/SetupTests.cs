using Weir.Cluster.Tests.Docker;
using Weir.Cluster.Tests.Support;
using Weir.Support;

namespace Weir.Cluster.Tests.Setups;

/// <summary>Whole set-ups as people run them: their files, a real engine, and exactly the labels that they are there
/// for.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Docker)]
public sealed class SetupTests(EngineFixture engine) : SetupTrial(engine)
{
    [Fact]
    public async Task Grafana_cloud_gets_the_services_of_the_list_with_app_env_service_and_stream()
    {
        const string Line = """{"time":1700000000123,"level":"info","reqId":"r-1","userId":"u-1","msg":"paid"}""";
        await StartContainerAsync("shop-app-1", $"echo '{Line}'; echo oops >&2", Project, "shop", Service, "app");
        await StartContainerAsync("shop-caddy-1", "echo access", Project, "shop", Service, "caddy");
        await StartContainerAsync("shop-db-1", "echo checkpoint", Project, "shop", Service, "db");
        await StartContainerAsync("other", "echo other");

        var arrivals = await RunAsync("cloud.alloy", lines: 3,
        [
            new("GRAFANA_CLOUD_LOKI_URL", $"{Sink.PushUrl}"), new("GRAFANA_CLOUD_LOKI_USER", "123456"),
            new("GRAFANA_CLOUD_LOKI_API_KEY", "glc_key"), new("APP_ENV", "prod"),
        ]);

        Assert.Equal(
            [
                ("""{app="storefront", env="prod", service="app", stream="stderr"}""", "oops"),
                ("""{app="storefront", env="prod", service="app", stream="stdout"}""", Line),
                ("""{app="storefront", env="prod", service="caddy", stream="stdout"}""", "access"),
            ],
            arrivals);
        Assert.Equal(1_700_000_000_123_000_000, Sink.Arrivals.Single(arrival => arrival.Line == Line).Timestamp);
        Assert.Equal("Basic " + Convert.ToBase64String("123456:glc_key"u8), Sink.Authorization);
    }

    [Fact]
    public async Task A_file_with_the_mistakes_of_the_field_runs_with_the_labels_that_it_means()
    {
        var web = await StartContainerAsync("shop-web-1", "echo out; echo err >&2", Project, "shop", Service, "web");
        var single = await StartContainerAsync("single", "echo alone");

        var arrivals = await RunAsync("river.alloy", lines: 3);

        const string Web = """{compose_project="shop", compose_service="web", container="shop-web-1", """;
        Assert.Equal(
            [
                (Web + $$"""container_id="{{web}}", job="docker", stream="stderr"}""", "err"),
                (Web + $$"""container_id="{{web}}", job="docker", stream="stdout"}""", "out"),
                ($$"""{container="single", container_id="{{single}}", job="docker", stream="stdout"}""", "alone"),
            ],
            arrivals);
    }

    [Fact]
    public async Task The_same_file_mended_has_the_labels_that_its_manual_lists()
    {
        var web = await StartContainerAsync("shop-web-1", "echo out; echo err >&2", Project, "shop", Service, "web");

        var arrivals = await RunAsync("river-mended.alloy", lines: 2);

        const string Web = """{compose_project="shop", compose_service="web", """;
        var rest = $$"""container_id="{{web}}", container_name="shop-web-1", job="docker", stream=""";
        Assert.Equal([($"{Web}{rest}\"stderr\"}}", "err"), ($"{Web}{rest}\"stdout\"}}", "out")], arrivals);
    }

    [Fact]
    public async Task Promtails_file_runs_as_it_is()
    {
        const string Paid = """{"timestamp":"2023-11-14T22:13:20.5Z","level":"INFO","logger":"app.pay","""
            + """ "tenant_id":"t-1","request_id":"r-1","event":"paid"}""";
        const string Probe = """{"level":"info","logger":"app.health","event":"health.live"}""";
        const string Trace = "2023-11-14T22:13:21Z boom\n  File \"a.py\"\nValueError";
        await StartContainerAsync("shop-api-1",
            $"echo '{Probe}'; echo '{Paid}'; printf '{Trace.Replace("\n", "\\n")}\\n' >&2",
            Project, "shop", Service, "api");
        await StartContainerAsync("shop-db-1", "echo checkpoint", Project, "shop", Service, "db");
        await StartContainerAsync("no-compose", "echo no");

        var arrivals = await RunAsync("promtail.yaml", lines: 3, more: ["--config.format=promtail"]);

        Assert.Equal(
            [
                ("""{container="shop-api-1", job="docker-containers", level="info", logger="app.pay", """
                    + """logstream="stdout", service="api", tenant_id="t-1"}""", Paid),
                ("""{container="shop-api-1", job="docker-containers", logstream="stderr", service="api"}""", Trace),
                ("""{container="shop-db-1", job="docker-containers", logstream="stdout", service="db"}""",
                    "checkpoint"),
            ],
            arrivals);
        Assert.Equal(1_700_000_000_500_000_000, Sink.Arrivals.Single(arrival => arrival.Line == Paid).Timestamp);
    }

    /// <summary>Runs a set-up until so many lines have arrived.</summary>
    private async Task<List<(string Stream, string Line)>> RunAsync(
        string setup, int lines, IEnumerable<KeyValuePair<string, string>>? environment = null, params string[] more)
    {
        var configuration = await CopyAsync(setup, ("/tmp/positions.yaml", Path.Combine(Folder, "positions.yaml")));
        await using var weir = WeirProcess.Start(configuration, Data, environment ?? [], more);
        await ArrivedAsync(lines, () => weir.Log);
        // What should not come would have come before the end of an orderly stop.
        Assert.Equal(0, await weir.StopAsync());
        return Delivered();
    }
}
