using System.Diagnostics;
using System.Text.Json;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Scraping;

/// <summary>A real node scrapes a real node_exporter.</summary>
[Needs(Need.NodeExporter)]
public sealed class NodeExporterTests : IAsyncLifetime
{
    /// <summary>What other programs may add or remove between two scrapes.</summary>
    private static readonly string[] Unsteady = ["arp", "netclass", "netdev", "filesystem", "diskstats"];

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-scrape-").FullName;
    private readonly int _port = LoopbackPort.Pick();
    private Process? _exporter;

    public async Task InitializeAsync()
    {
        var listens = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var start = new ProcessStartInfo("prometheus-node-exporter",
            [$"--web.listen-address=127.0.0.1:{_port}", .. Unsteady.Select(name => $"--no-collector.{name}")])
        {
            RedirectStandardError = true,
        };
        _exporter = Process.Start(start);
        _exporter!.ErrorDataReceived += (_, line) =>
        {
            if (line.Data?.Contains("istening on", StringComparison.Ordinal) == true) listens.TrySetResult();
        };
        _exporter.BeginErrorReadLine();
        await listens.Task.WaitAsync(Signals.Patience);
    }

    public async Task DisposeAsync()
    {
        _exporter!.Kill();
        await _exporter.WaitForExitAsync();
        _exporter.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Its_metrics_come_with_job_and_instance_and_the_target_is_shown_as_up()
    {
        await using var weir = await ScrapeAsync("PrometheusText0.0.4");

        await weir.SaidAsync("node_load1");

        Assert.Matches(
            $"node_load1\\W.*instance=\\W+127\\.0\\.0\\.1:{_port}\\W+job=\\W+node\\W", weir.Log);
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        using var shown = JsonDocument.Parse(
            await client.GetStringAsync("/api/v1/components/prometheus.scrape.host"));
        var target = shown.RootElement.GetProperty("status").GetProperty("targets")[0];
        Assert.Equal("up", target.GetProperty("health").GetString());
        Assert.InRange(target.GetProperty("samples").GetInt32(), 100, 100_000);
    }

    [Theory]
    [InlineData("OpenMetricsText1.0.0")]
    [InlineData("PrometheusProto")]
    public async Task Every_format_gives_the_same_series(string protocol)
    {
        await using var text = await ScrapeAsync("PrometheusText0.0.4");
        await text.SaidAsync("scrape_series_added");
        await using var other = await ScrapeAsync(protocol);
        await other.SaidAsync("scrape_series_added");

        Assert.Equal(SeriesOf(text), SeriesOf(other));
    }

    private static List<string> SeriesOf(WeirProcess weir) =>
    [
        .. weir.Log.Split('\n').Where(line => line.Contains("sample=", StringComparison.Ordinal))
            .Select(line => line.Split("sample=")[1].Split("} ")[0]).Distinct().Order(StringComparer.Ordinal),
    ];

    private async Task<WeirProcess> ScrapeAsync(string protocol)
    {
        var configuration = Path.Combine(_folder, $"{protocol}.alloy");
        await File.WriteAllTextAsync(configuration, $$"""
            prometheus.scrape "host" {
              targets          = [{"__address__" = "127.0.0.1:{{_port}}", "job" = "node"}]
              forward_to       = [prometheus.echo.out.receiver]
              scrape_interval  = "5s"
              scrape_timeout   = "5s"
              scrape_protocols = ["{{protocol}}"]
            }

            prometheus.echo "out" { }
            """);
        return WeirProcess.Start(configuration, Path.Combine(_folder, protocol));
    }
}
