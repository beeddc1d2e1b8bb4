using Weir.EndToEnd.Tests.Docker;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>The configuration of <c>deploy/compose/single</c>, with a real engine and a real Prometheus.</summary>
[Collection(EngineCollection.Name)]
[Needs(Need.Docker, Need.Prometheus)]
public sealed class HostDashboardTests(EngineFixture engine) : SinkTrial
{
    public const string Dashboard = "weir-host.json";

    [Fact]
    public async Task Every_query_has_an_answer_from_the_single_node_example()
    {
        await using var prometheus = await PrometheusServer.StartAsync();
        var container = await engine.StartProgramAsync("dashboard", "sleep", "600"); // it has a network
        await using var weir = Start(Configure(await ReadExampleAsync(prometheus)));
        List<string> silent = [.. Dashboards.ReadQueries(Dashboard)];
        Assert.NotEmpty(silent);

        await Eventually.SeeAsync("an answer to every query", async () =>
        {
            var answers = await Task.WhenAll(silent.Select(prometheus.HasAnswerAsync));
            silent = [.. silent.Where((_, i) => !answers[i])];
            return string.Join('\n', silent);
        }, unanswered => unanswered.Length == 0);

        // One choice of a host selects the series of all three exporters.
        Assert.Equal(1, await prometheus.NumberAsync("""count(group by (instance) ({job=~"integrations/.+"}))"""));
        Assert.Equal(1, await prometheus.NumberAsync("""count(container_last_seen{name="dashboard"})"""));
        await engine.RemoveAsync(container);
    }

    /// <summary>Only addresses, the place of the host's root and the interval differ from the example.</summary>
    private async Task<string> ReadExampleAsync(PrometheusServer prometheus)
    {
        const string Scrape = "prometheus.scrape \"host\" {";
        var path = Path.Combine(Repository.Root, "deploy", "compose", "single", "config.alloy");
        return (await File.ReadAllTextAsync(path))
            .Replace("unix:///var/run/docker.sock", engine.Host)
            .Replace("http://loki:3100/loki/api/v1/push", $"{Sink.PushUrl}")
            .Replace("http://prometheus:9090/", $"{prometheus.Address}")
            .Replace("\"/rootfs/", "\"/")
            .Replace("\"/rootfs\"", "\"/\"")
            .Replace(Scrape, $"{Scrape}\nscrape_interval = \"3s\"\nscrape_timeout = \"3s\"");
    }
}
