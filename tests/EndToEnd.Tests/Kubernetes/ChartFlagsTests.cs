using Weir.EndToEnd.Tests.Support;
using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Kubernetes;

/// <summary>The flags that Helm charts pass. <c>deploy/helm/test.sh</c> tests them on a kubelet.</summary>
public sealed class ChartFlagsTests : SinkTrial
{
    [Fact]
    public async Task A_watched_configuration_is_reloaded_after_an_edit_and_after_a_rename()
    {
        var path = Configure("logging { }");
        await using var weir = Start(path, "--config.watch");
        await weir.AddressAsync();

        Configure("logging {");
        await Eventually.SeeAsync(
            "a failed reload", () => weir.MetricAsync("weir_config_load_failures_total"), count => count > 0);
        File.Move(Configure("logging { level = \"info\" }", "next"), path, overwrite: true);

        await weir.SaidAsync("configuration reloaded");
        Assert.Equal(1, await weir.MetricAsync("weir_config_last_load_successful"));
    }

    [Theory]
    [InlineData("true", "true", true)]
    [InlineData("true", "false", false)]
    [InlineData("false", "true", false)]
    [Provokes("node.unshared_work")]
    public async Task Clustering_outside_a_fleet_is_reported(string flag, string block, bool isReported)
    {
        var path = Configure($$"""
            prometheus.scrape "pods" {
              targets    = []
              forward_to = []
              clustering { enabled = {{block}} }
            }
            """);
        await using var weir = Start(path, $"--cluster.enabled={flag}");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };

        var health = await client.GetStringAsync("/api/v1/components");

        Assert.Equal(isReported, health.Contains("node.unshared_work", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_host_without_a_token_delivers_by_itself_and_keeps_its_membership()
    {
        await Membership.Create(Data).SaveAsync();
        await File.WriteAllTextAsync($"{Folder}/app.log", "line\n");

        await using var weir = Start(ConfigureFiles("", Sink), "--cluster.standalone-without-token");

        await Sink.WaitAsync(() => Sink.Count == 1, Eventually.Patience, () => weir.Log);
        Assert.NotNull(Membership.Read(Data));
    }
}
