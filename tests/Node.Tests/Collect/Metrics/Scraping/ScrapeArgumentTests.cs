using System.Collections.Concurrent;
using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Metrics.Exporters;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Protocol.Protobuf;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Metrics.Scraping;

/// <summary>Each argument of <c>prometheus.scrape</c> shows something that a scrape without it does not.</summary>
public sealed class ScrapeArgumentTests
{
    internal const string Classic = "# TYPE h histogram\nh_bucket{le=\"1\"} 2\nh_bucket{le=\"+Inf\"} 3\nh_count 3\n";
    private const string Native = "scrape_native_histograms = true";
    private const string Protobuf = "application/vnd.google.protobuf";

    private static readonly long Start = new ManualTime().GetUtcNow().ToUnixTimeMilliseconds();

    [Theory]
    [InlineData("job_name = `shop`", "", "job=\"shop\"")]
    [InlineData("metrics_path = `/other`", "", "GET /other")]
    [InlineData("params = { module = [`a`, `b`] }", "", "/metrics?module=a&module=b")]
    [InlineData("scheme = `https`", "", "https://127.0.0.1")]
    [InlineData("scrape_timeout = `7s`", "", "X-Prometheus-Scrape-Timeout-Seconds: 7")]
    [InlineData("scrape_protocols = [`PrometheusText0.0.4`]", "", "Accept: text/plain;version=0.0.4;q=0.6,*/*")]
    [InlineData("metric_name_escaping_scheme = `dots`", "", "version=1.0.0;escaping=dots")]
    [InlineData("enable_compression = false", "", "Accept-Encoding: identity")]
    [InlineData("bearer_token = `t0ken`", "", "Authorization: Bearer t0ken")]
    [InlineData("http_headers = { \"X-Team\" = [`a`] }", "", "X-Team: a")]
    [InlineData("extra_metrics = true", "", "scrape_timeout_seconds")]
    [InlineData("honor_labels = true", "a{job=\"own\"} 1", ", job=\"own\"")]
    [InlineData("honor_timestamps = false", "a 1 1000", "__name__=\"a\"")]
    [InlineData("honor_metadata = false", "# TYPE a gauge\na 1", "no metadata")]
    [InlineData("track_timestamps_staleness = true", "a 1 START", "} NaN")]
    [InlineData("enable_type_and_unit_labels = true", "# TYPE a gauge\na 1", "__type__=\"gauge\"")]
    [InlineData("metric_name_validation_scheme = `utf8`", "{\"a.b\"} 1", "__name__=\"a.b\"")]
    [InlineData("scrape_fallback_protocol = `OpenMetricsText1.0.0`", "a 1 # {t=\"x\"} 1\n# EOF", "} 1+wire")]
    [InlineData("convert_classic_histograms_to_nhcb = true", Classic, "schema -53")]
    [InlineData("scrape_native_histograms = true", Classic, "schema 0")]
    [InlineData("enable_protobuf_negotiation = true", Classic, "schema 0")]
    [InlineData("scrape_classic_histograms = true", Classic, "h_bucket", Native)]
    [InlineData("native_histogram_bucket_limit = 2", Classic, "schema -1", Native)]
    [InlineData("native_histogram_min_bucket_factor = 3", Classic, "schema -1", Native)]
    [InlineData("start_timestamp_zero_ingestion = true", "# TYPE a counter\na_total 5\na_created BEGAN\n# EOF",
        "a_total\", instance=\"i\", job=\"prometheus.scrape.x\"} 0",
        "scrape_fallback_protocol = `OpenMetricsText1.0.0`")]
    [InlineData("body_size_limit = `4B`", "a 12345",
        "prometheus_target_scrapes_exceeded_body_size_limit_total{component_id=\"prometheus.scrape.x\"} 1")]
    [InlineData("sample_limit = 1", "a 1\nb 1",
        "prometheus_target_scrapes_exceeded_sample_limit_total{component_id=\"prometheus.scrape.x\"} 1")]
    [InlineData("scrape_interval = `15s`", "",
        "prometheus_target_interval_length_seconds_sum{component_id=\"prometheus.scrape.x\",interval=\"15s\"} 15")]
    [InlineData("label_limit = 3", "a{b=\"c\"} 1", "label_limit exceeded: 4 labels")]
    [InlineData("label_name_length_limit = 8", "a{long_name=\"c\"} 1", "label_name_length_limit exceeded: long_name")]
    [InlineData("label_value_length_limit = 3", "a{b=\"long\"} 1", "label_value_length_limit exceeded: b")]
    public async Task An_argument_has_its_effect(string argument, string page, string effect, string beside = "")
    {
        page = page.Replace("START", $"{Start}", StringComparison.Ordinal)
            .Replace("BEGAN", $"{Start + 1}.5e-3", StringComparison.Ordinal);

        var without = await ObserveAsync(beside, page);
        var with = await ObserveAsync($"{beside}\n{argument}", page);

        Assert.DoesNotContain(effect, without, StringComparison.Ordinal);
        Assert.True(with.Contains(effect, StringComparison.Ordinal), with);
    }

    [Fact]
    public async Task More_targets_than_the_limit_fail_and_each_failure_is_a_line_of_the_file()
    {
        using var folder = new HostTree();
        var written = Options($"target_limit = 1\nscrape_failure_log_file = \"{folder.Root}/failures\"");
        await using var rig = await ScrapeRig.StartAsync(
            _ => Task.CompletedTask, given => written with { Targets = given.Targets, ForwardTo = given.ForwardTo },
            "/a", "/b");

        await rig.ScrapeAsync(targets: 2);

        Assert.Equal(2, rig.Host.Metrics.Sum("prometheus_target_scrape_pool_exceeded_target_limit_total"));
        var lines = await File.ReadAllLinesAsync($"{folder.Root}/failures");
        Assert.Equal(2, lines.Count(line => line.Contains("target_limit exceeded", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task In_a_cluster_a_target_of_another_node_is_not_scraped()
    {
        var written = Options("clustering { enabled = true }");
        await using var rig = await ScrapeRig.StartAsync(
            "a 1", given => written with { Targets = given.Targets, ForwardTo = given.ForwardTo });
        await rig.ScrapeAsync();

        rig.Sharing = new Elsewhere();
        await rig.TurnAsync();

        await rig.Host.ReportedAsync(HealthState.Healthy, "0 targets");
        Assert.Equal((1, 1), (rig.Scrapes, rig.Host.Metrics.Sum("prometheus_scrape_targets_moved_total")));
    }

    [Theory]
    [InlineData("__convert_classic_histograms_to_nhcb__", "true", "", "schema -53", true)]
    [InlineData("__convert_classic_histograms_to_nhcb__", "false", "convert_classic_histograms_to_nhcb = true",
        "schema -53", false)]
    [InlineData("__scrape_native_histograms__", "1", "scrape_protocols = [`PrometheusProto`]", "schema 0", true)]
    [InlineData("__scrape_native_histograms__", "false", Native, "schema 0", false)]
    [InlineData("__always_scrape_classic_histograms__", "True", Native, "h_bucket", true)]
    public async Task A_label_of_the_target_overrides_how_histograms_are_read(
        string label, string value, string arguments, string effect, bool isShown)
    {
        var without = await ObserveAsync(arguments, Classic);
        var with = await ObserveAsync(arguments, Classic, label, value);

        Assert.Equal(!isShown, without.Contains(effect, StringComparison.Ordinal));
        Assert.Equal(isShown, with.Contains(effect, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("follow_redirects = false", false)]
    public async Task A_scrape_that_fails_by_a_redirect_names_its_address(string arguments, bool isFollowed)
    {
        await using var leader = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 403;
            return Task.CompletedTask;
        });
        var address = $"http://127.0.0.1:{leader.Port}/metrics";
        await using var rig = await ScrapeRig.StartAsync(
            context =>
            {
                context.Response.Redirect(address, permanent: false, preserveMethod: true);
                return Task.CompletedTask;
            },
            given => Options($"bearer_token = `t0ken`\n{arguments}") with
            {
                Targets = given.Targets, ForwardTo = given.ForwardTo,
            });

        await rig.ScrapeAsync();

        var fault = (await rig.Host.ReportedAsync("scrape.rejected"))!;
        Assert.Contains($"redirect to {address}", fault["error"], StringComparison.Ordinal);
        Assert.Equal("true", fault["redirected"]);
        Assert.Equal(isFollowed ? [0] : [], leader.Seen.Select(seen => seen.Headers.Authorization.Count));
    }

    [Theory]
    [InlineData("", "weir_test_total")]
    [InlineData("body_size_limit = `10B`", "the response is larger than 10B")]
    public async Task The_own_metrics_are_scraped_within_the_same_limit(string argument, string expected)
    {
        var own = new RecordingHost("prometheus.exporter.self.t");
        own.Metrics.Counter("weir_test_total", "Counts.", "kind").With("a").Increment();
        await using var rig = await ScrapeRig.StartAsync("", given => Options(argument) with
        {
            Targets = [ExporterPages.TargetOf(own.Id, "j")], ForwardTo = given.ForwardTo,
        });
        await using var exporter = await RunningComponent.StartAsync(
            new SelfExporter(own, rig.Exporters, own.Metrics),
            ComponentText.Read<SelfExporterOptions>("prometheus.exporter.self \"t\" { }"));

        var samples = await rig.ScrapeAsync();

        Assert.Contains(expected, samples[0] + rig.Status.Targets[0].LastError, StringComparison.Ordinal);
    }

    private static ScrapeOptions Options(string arguments) => ComponentText.Read<ScrapeOptions>($$"""
        prometheus.scrape "x" {
          targets    = []
          forward_to = []
          {{arguments}}
        }
        """);

    /// <summary>All that can be seen of a scrape of the page, and of a second one that finds nothing.</summary>
    private static async Task<string> ObserveAsync(
        string arguments, string page, string label = "__unused__", string value = "")
    {
        var (seen, pages) = (new Observer(), new ConcurrentQueue<string>([page]));
        await using var rig = await ScrapeRig.StartAsync(
            context => AnswerAsync(context, pages.TryDequeue(out var first) ? first : "", seen),
            given => Options(arguments) with
            {
                Targets = [new Dictionary<string, string>
                {
                    ["__address__"] = given.Targets[0]["__address__"], ["instance"] = "i", [label] = value,
                }],
                ForwardTo = [seen, .. given.ForwardTo],
            });
        await rig.ScrapeAsync();
        var target = Assert.Single(rig.Status.Targets);
        await rig.ScrapeAsync();
        return string.Join('\n', [
            target.Url, target.LastError ?? "", .. seen.Lines, .. rig.Samples.Samples, rig.Host.Metrics.Render(),
            seen.HasMetadata ? "" : "no metadata",
        ]);
    }

    /// <summary>Texts come without a content type. Who prefers protobuf gets a histogram in both forms.</summary>
    internal static async Task AnswerAsync(HttpContext context, string page, Observer seen)
    {
        var request = context.Request;
        seen.Lines.Enqueue($"GET {request.Path}");
        foreach (var (name, value) in request.Headers) seen.Lines.Enqueue($"{name}: {value}");
        var isProtobuf = request.Headers.Accept.ToString().StartsWith(Protobuf, StringComparison.Ordinal);
        context.Response.ContentType = isProtobuf ? Protobuf : null;
        await context.Response.Body.WriteAsync(isProtobuf ? HistogramPage() : Encoding.UTF8.GetBytes(page));
    }

    /// <summary>One classic bucket, and four native ones of schema 0.</summary>
    private static byte[] HistogramPage()
    {
        var (histogram, metric, family, page) =
            (new FieldBuffer(), new FieldBuffer(), new FieldBuffer(), new FieldBuffer());
        histogram.Number(1, 10);
        histogram.Bytes(3, [0x08, 10, 0x11, .. BitConverter.GetBytes(100.0)]);
        histogram.Number(5, 0);
        histogram.Bytes(12, [0x08, 2, 0x10, 4]);
        for (var i = 0; i < 4; i++) histogram.Number(13, 2);
        metric.Bytes(7, histogram.Written);
        family.Bytes(1, "h"u8);
        family.Number(3, 4);
        family.Bytes(4, metric.Written);
        page.Varint((ulong)family.Written.Length);
        page.Raw(family.Written);
        return page.Written.ToArray();
    }

    internal sealed class Elsewhere : IWorkSharing
    {
        public bool IsOurs(string component, ulong work) => false;
    }

    /// <summary>Sees what the text of a sample lacks: metadata, and the schema of a histogram.</summary>
    internal sealed class Observer : ISamplesReceiver, ISamplesInlet
    {
        public ConcurrentQueue<string> Lines { get; } = new();

        public bool HasMetadata { get; private set; }

        public ISamplesInlet Open() => this;

        public ValueTask SendAsync(SampleBatch batch, CancellationToken cancel)
        {
            HasMetadata |= !batch.Metadata.IsEmpty;
            foreach (ref readonly var sample in batch.Samples)
                if (sample.IsHistogram) Lines.Enqueue($"schema {SchemaOf(batch.Wire(sample))}");
            batch.Dispose();
            return ValueTask.CompletedTask;
        }

        public void Dispose()
        {
        }

        private static long SchemaOf(ReadOnlySpan<byte> wire)
        {
            var series = new FieldReader(wire);
            Assert.True(series.TryRead());
            var histogram = new FieldReader(series.Bytes);
            while (histogram.TryRead())
                if (histogram.Field == 4) return (long)(histogram.Number >> 1) ^ -(long)(histogram.Number & 1);
            return 0;
        }
    }
}
