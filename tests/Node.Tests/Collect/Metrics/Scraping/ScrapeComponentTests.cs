using System.Globalization;
using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Protocol.Batches;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

[Trait("Kind", "Slow")]
public sealed class ScrapeComponentTests
{
    [Fact]
    public async Task A_scrape_sends_the_page_and_a_report_of_itself()
    {
        await using var rig = await ScrapeRig.StartAsync("a{b=\"c\"} 1\nd 2\n", options => options with
        {
            ExtraMetrics = true, JobName = "j",
        });

        var samples = await rig.ScrapeAsync();

        Assert.Equal(
        [
            "a 1", "d 2", "up 1", "scrape_duration_seconds 0", "scrape_samples_scraped 2",
            "scrape_samples_post_metric_relabeling 2", "scrape_series_added 2", "scrape_timeout_seconds 10",
            "scrape_sample_limit 0", "scrape_body_size_bytes 15",
        ], samples.Select(NameAndValue));
        Assert.All(samples, sample => Assert.Contains(
            "instance=\"/metrics\", job=\"j\"", sample, StringComparison.Ordinal));
        var at = rig.Time.GetUtcNow().ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture);
        Assert.All(samples, sample => Assert.EndsWith(at, sample, StringComparison.Ordinal));
        var target = Assert.Single(rig.Status.Targets);
        Assert.Equal(("j", "up", 2), (target.Job, target.Health, target.Samples));
        await rig.Host.ReportedAsync(HealthState.Healthy, "1 target");
    }

    [Fact]
    public async Task A_target_is_asked_as_Prometheus_asks_it()
    {
        await using var rig = await ScrapeRig.StartAsync("");

        await rig.ScrapeAsync();

        var headers = rig.LastRequest.Headers;
        Assert.Equal(
            "application/openmetrics-text;version=1.0.0;escaping=underscores;q=0.6,"
            + "application/openmetrics-text;version=0.0.1;q=0.5,text/plain;version=1.0.0;escaping=underscores;q=0.4,"
            + "text/plain;version=0.0.4;q=0.3,*/*;q=0.2", headers.Accept.ToString());
        Assert.Equal(("gzip", "10"),
            (headers.AcceptEncoding.ToString(), headers["X-Prometheus-Scrape-Timeout-Seconds"].ToString()));
    }

    [Fact]
    public async Task A_compressed_page_of_OpenMetrics_is_read()
    {
        await using var rig = await ScrapeRig.StartAsync(async context =>
        {
            context.Response.ContentType = "application/openmetrics-text; version=1.0.0; charset=utf-8";
            context.Response.Headers.ContentEncoding = "gzip";
            await using var gzip = new GZipStream(context.Response.Body, CompressionMode.Compress);
            await gzip.WriteAsync("a 1 # {t=\"x\"} 1\n# EOF\n"u8.ToArray());
        });

        var samples = await rig.ScrapeAsync();

        Assert.Equal("a 1+wire", NameAndValue(samples[0]));
    }

    [Fact]
    public async Task A_counter_that_began_since_the_last_scrape_gets_a_sample_there()
    {
        var began = new ManualTime().GetUtcNow().AddMilliseconds(1).ToUnixTimeMilliseconds();
        await using var rig = await ScrapeRig.StartAsync(
            context =>
            {
                context.Response.ContentType = "application/openmetrics-text; version=1.0.0";
                var seconds = (began / 1000.0).ToString(CultureInfo.InvariantCulture);
                return context.Response.WriteAsync(
                    $"# TYPE new counter\nnew_total 5\nnew_created {seconds}\n"
                    + "# TYPE old counter\nold_total 7\nold_created 1000\n# EOF\n");
            }, options => options with { StartTimestampZeroIngestion = true });

        var first = await rig.ScrapeAsync();
        var second = await rig.ScrapeAsync();

        Assert.Equal(["new_total 0", "new_total 5", "old_total 7", "up 1"], first.Take(4).Select(NameAndValue));
        Assert.EndsWith($" {began}", first[0], StringComparison.Ordinal);
        Assert.Equal(["new_total 5", "old_total 7", "up 1"], second.Take(3).Select(NameAndValue));
    }

    public static TheoryData<string, Func<HttpContext, Task>, string> Failures => new()
    {
        { "status", context => Answer(context, "", 503), "server returned HTTP status 503 Service Unavailable" },
        { "page", context => Answer(context, "<!DOCTYPE html><p>Hi"), "the response is a web page, not metrics" },
        { "page", context => Answer(context, "a 1\nb{\n"), "line 2 is not a sample (its labels are not closed): b{" },
        {
            "body_size_limit", context => Answer(context, new string('#', 5000)),
            "the response is larger than 4KiB, the body_size_limit"
        },
        { "connection", CutAsync, "" },
        { "connection", context => TruncatedGzip.AnswerAsync(context, "a 1\nb 2\n"), "" },
    };

    [Theory]
    [MemberData(nameof(Failures))]
    public async Task What_a_target_does_wrong_is_told_and_counted(
        string reason, Func<HttpContext, Task> answer, string expected)
    {
        await using var rig = await ScrapeRig.StartAsync(
            answer, options => options with { BodySizeLimit = new ByteSize(4096) });

        var samples = await rig.ScrapeAsync();

        Assert.Equal("up 0", NameAndValue(samples[0]));
        var target = Assert.Single(rig.Status.Targets);
        Assert.Equal("down", target.Health);
        Assert.StartsWith(expected, target.LastError, StringComparison.Ordinal);
        await rig.Host.ReportedAsync(HealthState.Degraded, "");
        Assert.Equal((target.Url, target.LastError), (rig.Host.Faults[0].Subject, rig.Host.Faults[0]["error"]));
        Assert.Contains(
            $"weir_scrape_failures_total{{component_id=\"prometheus.scrape.x\",reason=\"{reason}\"}} 1",
            rig.Host.Metrics.Render(), StringComparison.Ordinal);
    }

    [Fact]
    [Provokes("scrape.samples_dropped")]
    public async Task Samples_that_are_left_out_are_told_and_counted()
    {
        await using var rig = await ScrapeRig.StartAsync("a 1\na 2\nb 1 1000\n");

        var samples = await rig.ScrapeAsync();

        Assert.Equal(["a 1", "up 1"], samples.Take(2).Select(NameAndValue));
        const string Doubt = "samples were dropped: the response has a duplicate series, samples are more than 10 min "
            + "ahead or 30 days old";
        Assert.Equal(Doubt, Assert.Single(rig.Status.Targets).LastWarning);
        await rig.Host.FaultAsync("scrape.samples_dropped", Doubt);
        Assert.Equal(1, rig.Host.Metrics.Sum("prometheus_target_scrapes_sample_duplicate_timestamp_total"));
        Assert.Equal(1, rig.Host.Metrics.Sum("prometheus_target_scrapes_sample_out_of_bounds_total"));
    }

    [Fact]
    public async Task A_page_that_never_ends_is_given_up_at_the_timeout()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var rig = await ScrapeRig.StartAsync(context => EndlessAsync(context, begun));
        await rig.TurnAsync();
        await begun.Task;

        rig.Time.Advance(TimeSpan.FromSeconds(10));
        await rig.IdleAsync();

        Assert.Equal("no complete response within scrape_timeout, 10 s", Assert.Single(rig.Status.Targets).LastError);
    }

    [Fact]
    public async Task A_slow_target_delays_no_other()
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var rig = await ScrapeRig.StartAsync(
            context => context.Request.Path == "/slow" ? EndlessAsync(context, begun) : Answer(context, "a 1\n"),
            options => options with { ScrapeTimeout = ScrapeRig.Interval }, "/slow", "/fast");
        await rig.TurnAsync();
        if (await Task.WhenAny(begun.Task, rig.ScrapedAsync(times: 1)) != begun.Task) await rig.TurnAsync();
        await begun.Task;
        var before = rig.Scrapes;

        await rig.TurnAsync(ScrapeRig.Interval - TimeSpan.FromMilliseconds(1)); // the slow one's timeout comes later
        await rig.ScrapedAsync(before + 1);

        Assert.Equal(["unknown", "up"], rig.Status.Targets.Select(target => target.Health));
    }

    [Fact]
    public async Task A_target_that_discovery_has_no_longer_ends_with_stale_series()
    {
        await using var rig = await ScrapeRig.StartAsync("a 1\n");
        var before = await rig.ScrapeAsync();

        await rig.ChangeAsync([]);
        var after = await rig.ScrapeAsync();

        Assert.Equal(
            before.Select(sample => NameAndValue(sample).Split(' ')[0] + " NaN").Order(StringComparer.Ordinal),
            after.Select(NameAndValue).Order(StringComparer.Ordinal));
        Assert.Empty(rig.Status.Targets);
    }

    [Fact]
    public async Task The_same_series_from_another_address_go_on()
    {
        await using var rig = await ScrapeRig.StartAsync("a 1\n");
        await rig.ScrapeAsync();

        await rig.ChangeAsync("/metrics?other");
        var samples = await rig.ScrapeAsync();

        Assert.DoesNotContain(samples, sample => sample.Contains("NaN", StringComparison.Ordinal));
        Assert.Equal("scrape_series_added 0", NameAndValue(samples[^1]));
    }

    [Fact]
    [Provokes("scrape.blocked")]
    public async Task Scrapes_are_left_out_while_what_follows_is_full()
    {
        var full = new FullReceiver();
        await using var rig = await ScrapeRig.StartAsync("a 1\n", options => options with { ForwardTo = [full] });
        await rig.TurnAsync();
        await full.Reached.Task;

        await rig.TurnAsync();
        await rig.Host.FaultAsync("scrape.blocked");
        full.Room.SetResult();

        await rig.IdleAsync();
        Assert.Equal("1 target", rig.Host.LastHealth);
        Assert.Equal(1, rig.Host.Metrics.Sum("weir_scrape_skipped_total"));
    }

    [Fact]
    public async Task A_fault_behind_a_target_takes_it_out_of_no_later_round()
    {
        var broken = new BrokenReceiver();
        await using var rig = await ScrapeRig.StartAsync("a 1\n", options => options with { ForwardTo = [broken] });
        await rig.TurnAsync();
        await broken.Reached.Task;
        await rig.IdleAsync().ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await rig.TurnAsync();
        var fault = await rig.RestartAsync();
        broken.Next = rig.Samples.Open();

        Assert.Equal("broken", fault.Message);
        Assert.Equal("a 1", NameAndValue((await rig.ScrapeAsync())[0]));
    }

    [Fact]
    public async Task More_targets_than_the_limit_fail_all_scrapes()
    {
        await using var rig = await ScrapeRig.StartAsync(
            context => Answer(context, "a 1\n"), options => options with { TargetLimit = 1 }, "/a", "/b");

        var samples = await rig.ScrapeAsync(targets: 2);

        Assert.Equal(2, samples.Count(sample => NameAndValue(sample) == "up 0"));
        Assert.All(rig.Status.Targets, target =>
            Assert.Equal("target_limit exceeded: 2 targets, the limit is 1", target.LastError));
    }

    [Fact]
    public async Task A_target_that_moves_to_another_node_is_left_without_an_end_and_may_come_back()
    {
        await using var rig = await ScrapeRig.StartAsync("a 1\n", options => options with
        {
            Clustering = new ScrapeClusteringOptions { Enabled = true },
        });
        var before = await rig.ScrapeAsync();

        rig.Sharing = new Elsewhere();
        await rig.TurnAsync();
        await rig.Host.ReportedAsync(HealthState.Healthy, "0 targets");
        rig.Sharing = null;
        var after = await rig.ScrapeAsync();

        Assert.Equal(before.Select(NameAndValue), after.Select(NameAndValue));
        Assert.Equal(1, rig.Host.Metrics.Sum("prometheus_scrape_targets_moved_total"));
    }

    [Fact]
    public async Task An_exporter_of_this_process_is_scraped_without_a_socket()
    {
        await using var rig = await ScrapeRig.StartAsync("", options => options with
        {
            Targets = [new Dictionary<string, string>
            {
                ["__address__"] = ExporterPages.Address,
                ["__metrics_path__"] = ExporterPages.PathOf("prometheus.exporter.self.x"),
            }],
        });
        await using var self = new SelfExporter(
            new RecordingHost("prometheus.exporter.self.x"), rig.Exporters, rig.Host.Metrics);
        await ((IComponent)self).ApplyAsync(new SelfExporterOptions(), default);

        var samples = await rig.ScrapeAsync();

        Assert.Contains("prometheus_scrape_targets_gauge 1", samples.Select(NameAndValue));
    }

    private static string NameAndValue(string sample)
    {
        var name = sample.Split("__name__=\"")[1].Split('"')[0];
        return $"{name} {sample.Split("} ")[^1].Split(' ')[0]}";
    }

    private static Task Answer(HttpContext context, string page, int status = 200)
    {
        context.Response.StatusCode = status;
        return context.Response.Body.WriteAsync(Encoding.UTF8.GetBytes(page)).AsTask();
    }

    private static async Task EndlessAsync(HttpContext context, TaskCompletionSource begun)
    {
        await context.Response.WriteAsync("a 1\n");
        await context.Response.Body.FlushAsync();
        begun.TrySetResult();
        await Task.Delay(Timeout.Infinite, context.RequestAborted)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Half a page, then the connection breaks.</summary>
    private static async Task CutAsync(HttpContext context)
    {
        await context.Response.WriteAsync("a 1\n");
        await context.Response.Body.FlushAsync();
        context.Abort();
    }

    private sealed class Elsewhere : IWorkSharing
    {
        public bool IsOurs(string component, ulong work) => false;
    }

    /// <summary>Fails until there is something behind it.</summary>
    private sealed class BrokenReceiver : ISamplesReceiver, ISamplesInlet
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ISamplesInlet? Next { get; set; }

        public ISamplesInlet Open() => this;

        public ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
        {
            Reached.TrySetResult();
            return Next?.SendAsync(batch, cancel) ?? throw new InvalidOperationException("broken");
        }

        public void Dispose()
        {
        }
    }

    private sealed class FullReceiver : ISamplesReceiver, ISamplesInlet
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Room { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ISamplesInlet Open() => this;

        public async ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
        {
            Reached.TrySetResult();
            await Room.Task.WaitAsync(cancel);
            batch.Dispose();
        }

        public void Dispose()
        {
        }
    }
}
