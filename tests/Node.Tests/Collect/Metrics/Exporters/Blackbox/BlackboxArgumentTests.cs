using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Exporters.Blackbox;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Pipeline.Scraping;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Exporters.Blackbox;

/// <summary>From the text of <c>prometheus.exporter.blackbox</c> to a probe of a server of the test.</summary>
public sealed class BlackboxArgumentTests
{
    private const string Id = "prometheus.exporter.blackbox.t";
    private const string Modules = "{modules: {head: {prober: http, http: {method: HEAD}}}}";

    private readonly ExporterPages _pages = new();

    [Theory]
    [InlineData("""
        config = "MODULES"
        target {
          name    = "shop"
          address = "URL"
          module  = "head"
          labels  = { team = "a" }
        }
        """)]
    [InlineData("""
        config_file = "FILE"
        targets     = [{ name = "shop", __address__ = "URL", module = "head", team = "a" }]
        """)]
    public async Task A_scrape_of_a_target_probes_its_address_with_its_module(string arguments)
    {
        await using var server = await LoopbackServer.StartAsync();
        using var folder = new HostTree().With("modules.yml", Modules);
        var host = new RecordingHost(Id);
        await using var running = await StartAsync(
            host, server, arguments.Replace("FILE", $"{folder.Root}/modules.yml", StringComparison.Ordinal));
        var target = TargetOf(host);

        var page = await Pages.ReadAsync(_pages, Id, target.Url.Query);

        Assert.Contains("probe_success 1\n", page, StringComparison.Ordinal);
        Assert.Equal("HEAD /health", Assert.Single(server.Seen.Select(seen => $"{seen.Method} {seen.Path}")));
        Assert.EndsWith("job=\"integrations/blackbox/shop\", team=\"a\"}", target.Labels.ToString());
    }

    [Fact]
    public async Task A_probe_ends_so_long_before_its_scrape()
    {
        await using var server = await LoopbackServer.StartAsync(
            context => Task.Delay(Timeout.Infinite, context.RequestAborted));
        var time = new ManualTime();
        var host = new RecordingHost(Id, time);
        await using var running = await StartAsync(host, server, """
            config               = "MODULES"
            targets              = [{ name = "shop", address = "URL", module = "head" }]
            probe_timeout_offset = "3s"
            """);

        var page = Pages.ReadAsync(_pages, Id, TargetOf(host).Url.Query);
        time.Advance(await time.ArmedAsync());

        Assert.Contains("probe_duration_seconds 7\n", await page, StringComparison.Ordinal);
    }

    private static ScrapeTarget TargetOf(RecordingHost host) => ScrapeTarget.Create(
        Assert.Single(((DiscoveredTargets)host.LastExport!).Targets), new TargetDefaults { JobName = "j" }, host.Labels,
        out _)!;

    private Task<RunningComponent> StartAsync(RecordingHost host, LoopbackServer server, string arguments) =>
        RunningComponent.StartAsync(new BlackboxComponent(host, _pages), ComponentText.Read<BlackboxOptions>(
            $"prometheus.exporter.blackbox \"t\" {{\n{arguments}\n}}"
                .Replace("MODULES", Modules, StringComparison.Ordinal)
                .Replace("URL", $"http://127.0.0.1:{server.Port}/health", StringComparison.Ordinal)));
}
