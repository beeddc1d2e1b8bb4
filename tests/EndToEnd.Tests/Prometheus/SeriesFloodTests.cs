using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>A target that invents 100,000 series in every scrape, beside a normal one, with a real Prometheus.
/// </summary>
[Needs(Need.Prometheus)]
public sealed class SeriesFloodTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Limit = 2000;
    private const int NormalSeries = 200;
    private const int FloodSeries = 100_000;

    private static readonly int Floods = Fuzz.Seeds(3, longRun: 30);

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-flood-");
    private PrometheusServer _prometheus = null!;
    private WebApplication _targets = null!;
    private int _floodScrapes;
    private volatile int _floodSeries = FloodSeries;
    private volatile bool _isFailing;

    public async Task InitializeAsync()
    {
        _prometheus = await PrometheusServer.StartAsync();
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _targets = builder.Build();
        _targets.Run(AnswerAsync);
        await _targets.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await _targets.DisposeAsync();
        await _prometheus.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task The_normal_series_have_no_gap_and_Prometheus_stays_within_the_limit()
    {
        await using (var weir = Start())
        {
            await FloodAsync(weir, Floods);
            var heap = await weir.MeasureHeapAsync();
            output.WriteLine($"heap {heap >> 20} MiB, peak {weir.PeakResidentBytes() >> 20} MiB");
            Assert.InRange(heap, 0, 300 << 20);
            await weir.ShowsProblemAsync("destination.series_dropped");
            var status = await WeirCommand.RunAsync("status", "--addr", (await weir.AddressAsync()).Authority);
            Assert.Matches(@"(?s)\brequests_total\b.*\bsession\b", status.Output);

            // The markers of a failed scrape end all normal series, while new ones keep arriving.
            await SetNormalAsync(weir, isUp: false);
            await AwaitScrapesAsync(weir, Limit, 1);
            await SetNormalAsync(weir, isUp: true);
            await SetNormalAsync(weir, isUp: false);
        }

        await using (var weir = Start())
        {
            await FloodAsync(weir, 1); // the normal target is down, so only the stored series keep its places
            await SetNormalAsync(weir, isUp: true);

            const string Scrapes = "scalar(sum_over_time(up{job=\"normal\"}[1h]))";
            var whole = await _prometheus.NumberAsync($"count(count_over_time(normal[1h]) == {Scrapes})");
            Assert.Equal(NormalSeries, whole);
            // This includes series that only have a staleness marker.
            using var client = new HttpClient { BaseAddress = _prometheus.Address };
            Assert.Contains($"\nprometheus_tsdb_head_series {Limit}\n", await client.GetStringAsync("metrics"));
            Assert.Equal(0, await weir.MetricAsync("weir_spool_dead_letters"));
        }
    }

    private Task SetNormalAsync(WeirProcess weir, bool isUp)
    {
        _isFailing = !isUp;
        return _prometheus.UntilAsync(
            $"count(up{{job=\"normal\"}} == {(isUp ? 1 : 0)})", 1, Eventually.Patience, () => weir.Log);
    }

    /// <summary>To save CPU time, the flood then goes on with only as many new series as the limit.</summary>
    private async Task FloodAsync(WeirProcess weir, int scrapes)
    {
        await AwaitScrapesAsync(weir, FloodSeries, scrapes);
        await AwaitScrapesAsync(weir, Limit, 1);
    }

    private async Task AwaitScrapesAsync(WeirProcess weir, int series, int scrapes)
    {
        var query = $"sum_over_time(size{{series=\"{series}\"}}[1h])";
        var wanted = await _prometheus.NumberAsync(query) + scrapes;
        _floodSeries = series;
        await Eventually.SeeAsync(query, () => _prometheus.NumberAsync(query), sum => sum >= wanted || weir.HasExited);
        Assert.False(weir.HasExited, weir.Log);
    }

    private Task AnswerAsync(HttpContext context)
    {
        var page = new StringBuilder();
        if (context.Request.Path == "/flood")
        {
            var scrape = Interlocked.Increment(ref _floodScrapes);
            var count = _floodSeries;
            // Both series get a place in the first scrape, and count the responses of each size.
            foreach (var size in (int[])[FloodSeries, Limit])
                page.Append($"size{{series=\"{size}\"}} {(size == count ? 1 : 0)}\n");
            for (var i = 0; i < count; i++)
                page.Append($"requests_total{{code=\"{200 + i % 5}\",session=\"{scrape}-{i}\"}} 1\n");
        }
        else if (_isFailing) context.Response.StatusCode = StatusCodes.Status500InternalServerError;
        else
        {
            for (var i = 0; i < NormalSeries; i++) page.Append($"normal{{series=\"{i}\"}} 1\n");
        }

        return context.Response.WriteAsync(page.ToString());
    }

    private WeirProcess Start()
    {
        var path = Path.Combine(_folder.FullName, "config.alloy");
        File.WriteAllText(path, $$"""
            {{Scrape("flood")}}
            {{Scrape("normal")}}
            prometheus.remote_write "out" {
              series_guard { max_series = {{Limit}} }
              endpoint { url = "{{new Uri(_prometheus.Address, "/api/v1/write")}}" }
            }
            """);
        return WeirProcess.Start(path, Path.Combine(_folder.FullName, "storage"));
    }

    private string Scrape(string job) => $$"""
        prometheus.scrape "{{job}}" {
          targets         = [{ __address__ = "{{new Uri(_targets.Urls.First()).Authority}}" }]
          job_name        = "{{job}}"
          metrics_path    = "/{{job}}"
          scrape_interval = "2s"
          scrape_timeout  = "2s"
          forward_to      = [prometheus.remote_write.out.receiver]
        }
        """;
}
