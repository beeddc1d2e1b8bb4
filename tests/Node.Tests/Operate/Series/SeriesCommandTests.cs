using System.Text;
using Microsoft.AspNetCore.Http;
using Snappier;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Operate.Series;
using Weir.Node.OperatingSystem.Logging;
using Weir.Node.Tests.Faults;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Protocol.Batches;
using Weir.Protocol.Prometheus;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Operate.Series;

/// <summary><c>weir series</c> against a whole node that scrapes a real listener.</summary>
[Trait("Kind", "Slow")]
public sealed class SeriesCommandTests : FaultTrial
{
    private const string Endpoint = "endpoint {\n url = \"http://127.0.0.1:1/api/v1/write\"\n//RULE\n}";

    private const string Page = """
        requests_total{path="/a",team="red"} 1
        requests_total{path="/b",team="red"} 1
        requests_total{path="/c",team="blue"} 1
        latency_bucket{le="1"} 1
        latency_bucket{le="+Inf"} 1
        latency_sum 1
        latency_count 1
        pause{quantile="0.5"} 1
        pause_sum 1
        pause_count 1
        threads 1
        threads_count 1
        old_name 1
        secret 1

        """;

    private LoopbackServer _server = null!;

    public override async Task InitializeAsync()
    {
        Step = TimeSpan.Zero;
        EachStep = SkipBetweenScrapesAsync;
        _server = await LoopbackServer.StartAsync(context =>
        {
            context.Response.StatusCode = 200;
            context.Response.ContentType = "text/plain; version=0.0.4";
            return context.Response.WriteAsync(Page);
        });
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task The_report_shows_what_is_sent_with_each_histogram_in_one_row()
    {
        await StartAsync(Describe());

        var answer = await ReportAsync(0);

        var group = Assert.Single(answer.Groups);
        Assert.Equal(
            ["latency 4 16 le", "pause 3 12 cluster", "requests_total 3 12 path", "new_name 1 4 cluster",
                "threads 1 4 cluster", "threads_count 1 4 cluster", "up 1 4 cluster"],
            group.Rows.Select(row => $"{row.Name} {row.Series} {row.SamplesPerMinute} {row.TopLabel!.Name}"));
        Assert.Equal(("prometheus.remote_write.out", 14L, false), (group.Destination, group.Series, group.IsEstimate));
        Assert.Equal(new IntervalAnswer("prometheus.scrape.app", 15, 56, 14), Assert.Single(group.Intervals));
        Assert.Equal((1, 1), (answer.Basis.Targets, answer.Basis.TargetsSeen));
        Assert.False(Running.Delivery.SeriesTaps.IsObserving);
    }

    [Theory]
    [InlineData("--by team", "=11, red=2, blue=1")]
    [InlineData("--by label:node", "=14")]
    [InlineData("--by tenant", "=14")]
    [InlineData("requests_total --by team", "red=2, blue=1")]
    [InlineData("latency_sum", "latency=4")]
    [InlineData("threads", "threads=1")]
    [InlineData("--limit 1", "latency=4")]
    public async Task Series_are_grouped_and_selected(string arguments, string rows)
    {
        await StartAsync(Describe());

        var answer = await ReportAsync(0, arguments.Split());

        Assert.Equal(rows, string.Join(", ", answer.Groups.Single().Rows.Select(row => $"{row.Name}={row.Series}")));
    }

    [Fact]
    public async Task Tenants_are_apart_and_one_metric_shows_its_labels()
    {
        await StartAsync(Describe("tenant_label = \"team\"\n" + Endpoint.Replace(
            "//RULE", "headers = { \"X-Scope-OrgID\" = \"rest\" }", StringComparison.Ordinal)));

        var all = await ReportAsync(0);
        var red = (await ReportAsync(0, "requests_total", "--tenant", "red")).Groups.Single();

        Assert.Equal(["rest 11", "red 2", "blue 1"], all.Groups.Select(group => $"{group.Tenant} {group.Series}"));
        Assert.Equal("path 2 /a,/b", $"{red.Labels[0].Name} {red.Labels[0].Values} "
            + string.Join(',', red.Labels[0].Examples));
        Assert.Empty((await ReportAsync(1, "latency", "--tenant", "red")).Groups);
    }

    [Theory]
    [InlineData("latency", 4, 0)]
    [InlineData("(?i)LATENCY|pause|new_\\w+", 8, 0)]
    [InlineData("threads", 1, 0)]
    [InlineData(".*_bucket", 2, 1)]
    [InlineData("up", 1, 1)]
    public async Task The_printed_rule_saves_what_it_says(string regex, long saved, int warnings)
    {
        await StartAsync(Describe());

        var before = await ReportAsync(0, "--drop", regex);
        Assert.Equal(0, await RunAsync("--drop", regex));
        await ReloadAsync(Describe().Replace("//RULE", Output.ToString(), StringComparison.Ordinal));
        var after = await ReportAsync(0);

        Assert.Equal((saved, warnings), (before.Groups[0].Saved!.Series, before.Drop!.Warnings.Count));
        Assert.Equal("prometheus.remote_write.out", before.Drop.Rules.Single().Component);
        Assert.Equal(before.Groups[0].Series - saved, after.Groups[0].Series);
        Assert.Empty((await ReportAsync(1, "--drop", regex)).Drop!.Rules);
    }

    [Fact]
    public async Task Series_that_the_guard_drops_are_not_counted_and_still_get_a_rule()
    {
        await StartAsync(Describe("series_guard { max_series = 1 }\n" + Endpoint));

        var answer = await ReportAsync(0, "--drop", "latency.*");

        Assert.InRange(answer.Groups.Single().Series, 1, 2); // `up` always passes
        Assert.Equal(
            (0L, 1, 1), (answer.Groups[0].Saved!.Series, answer.Drop!.Rules.Count, answer.Drop.Warnings.Count));
        Assert.Contains(answer.Basis.Notes, note => note.StartsWith("series_guard", StringComparison.Ordinal));
        await UntilAsync("the reason in the ledger", async () =>
            await AskAsync("ledger") == 0 && Output.ToString().Contains("series_limit", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_guard_that_drops_nothing_gets_no_rule_for_a_metric_that_is_not_sent()
    {
        await StartAsync(Describe("series_guard { }\n" + Endpoint));

        Assert.Empty((await ReportAsync(1, "--drop", "absent")).Drop!.Rules);
    }

    [Fact]
    public async Task Endpoints_with_different_rules_are_counted_apart()
    {
        await StartAsync(Describe(Endpoint + """

            endpoint {
              name = "small"
              url  = "http://127.0.0.1:2/api/v1/write"
              write_relabel_config {
                source_labels = ["__name__"]
                regex         = "up"
                action        = "keep"
              }
            }
            """));

        var answer = await ReportAsync(0);

        Assert.Equal(
            ["127.0.0.1:1/api/v1/write 14", "small 1"], answer.Groups.Select(one => $"{one.Endpoint} {one.Series}"));
    }

    [Fact]
    public async Task Samples_of_receive_http_are_counted()
    {
        var port = LoopbackPort.Pick();
        await StartAsync($$"""
            prometheus.receive_http "in" {
              http {
                listen_address = "127.0.0.1"
                listen_port    = {{port}}
              }
              forward_to = [prometheus.remote_write.out.receiver]
            }
            prometheus.remote_write "out" {
            {{Endpoint}}
            }
            """);
        var series = new LabelSets().Of([new Label(SeriesLabels.Name, "load")]);
        var (request, now) = (new byte[256], Time.GetUtcNow().ToUnixTimeMilliseconds());
        var length = WriteRequestWriter.WriteSeriesHeader(
            request, series.Series, WriteRequestWriter.SampleBytes(now, 1));
        length += WriteRequestWriter.WriteSample(request.AsSpan(length), now, 1);
        using var body = new ByteArrayContent(Snappy.CompressToArray(request.AsSpan(0, length)));
        body.Headers.ContentEncoding.Add("snappy");
        body.Headers.ContentType = new("application/x-protobuf");

        await ExpectPushedAsync($"http://127.0.0.1:{port}/api/v1/metrics/write", body);
    }

    [Fact]
    public async Task A_target_that_is_not_due_is_named_and_makes_the_result_partial()
    {
        await StartAsync(Describe() + $$"""
            prometheus.scrape "rare" {
              targets         = [{ __address__ = "127.0.0.1:{{_server.Port}}", instance = "archive" }]
              scrape_interval = "100000h"
              forward_to      = [prometheus.remote_write.out.receiver]
            }
            """);

        var answer = await ReportAsync(2, "--seconds", "30");

        Assert.Equal((2, 1), (answer.Basis.Targets, answer.Basis.TargetsSeen));
        Assert.Contains("archive", answer.Basis.Missing.Single(), StringComparison.Ordinal);
        Assert.Equal(14, answer.Groups.Single().Series);
    }

    [Fact]
    public async Task Samples_that_arrive_as_otlp_are_counted_with_an_estimated_rate()
    {
        var port = LoopbackPort.Pick();
        await StartAsync($$"""
            otelcol.receiver.otlp "in" {
              http { endpoint = "127.0.0.1:{{port}}" }
              output { metrics = [otelcol.exporter.prometheus.in.input] }
            }
            otelcol.exporter.prometheus "in" { forward_to = [prometheus.remote_write.out.receiver] }
            prometheus.remote_write "out" {
            {{Endpoint}}
            }
            """);
        using var body = new StringContent(
            """{"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"load","gauge":{"dataPoints":["""
            + """{"asDouble":1}]}}]}]}]}""", Encoding.UTF8, "application/json");

        await ExpectPushedAsync($"http://127.0.0.1:{port}/v1/metrics", body);
    }

    [Theory]
    [InlineData("--drop (")]
    [InlineData("--drop up --by job")]
    [InlineData("up --drop up")]
    [InlineData("--seconds 121")]
    [InlineData("--limit 0")]
    public async Task A_wrong_command_line_asks_no_node(string arguments) =>
        Assert.Equal((2, false), (
            await InvokeAsync([SeriesCommand.Create()], ["series", .. arguments.Split(), "--addr", "127.0.0.1:1"]),
            Errors.ToString().Contains("127.0.0.1:1", StringComparison.Ordinal)));

    protected override IPushClient OpenEndpoint(string destination) => new AcceptingClient();

    /// <summary>Pushes one series of the metric <c>load</c> again and again.</summary>
    private async Task ExpectPushedAsync(string url, HttpContent body)
    {
        using var client = new HttpClient();
        Step = TimeSpan.FromMilliseconds(100);
        await UntilAsync("the listener", TryPushAsync);
        EachStep = TryPushAsync;

        var row = (await ReportAsync(0, "load", "--seconds", "3")).Groups.Single().Rows.Single();

        Assert.Equal((1L, false, true), (row.Series, row.IsEstimate, row.IsRateEstimate));

        async Task<bool> TryPushAsync()
        {
            try
            {
                using var pushed = await client.PostAsync(url, body);
                return pushed.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }

    /// <summary>A skip during a scrape could make it time out.</summary>
    private Task SkipBetweenScrapesAsync()
    {
        var scrapers = Running.Running().Select(one => one.Component).OfType<IScraping>()
            .SelectMany(one => one.Scrapers);
        if (scrapers.All(one => one.Running.IsCompleted)) Time.Skip(TimeSpan.FromMilliseconds(250));
        return Task.CompletedTask;
    }

    private string Describe(string destination = Endpoint) => $$"""
        prometheus.scrape "app" {
          targets         = [{ __address__ = "127.0.0.1:{{_server.Port}}" }]
          scrape_interval = "15s"
          scrape_timeout  = "15s"
          forward_to      = [prometheus.relabel.app.receiver]
        }
        prometheus.relabel "app" {
          forward_to = [prometheus.remote_write.out.receiver]
          rule {
            source_labels = ["__name__"]
            regex         = "secret|scrape_.*"
            action        = "drop"
          }
          rule {
            source_labels = ["__name__"]
            regex         = "old_name"
            target_label  = "__name__"
            replacement   = "new_name"
          }
        }
        prometheus.remote_write "out" {
          external_labels = { cluster = "eu" }
        {{destination}}
        }

        """;

    private async Task<SeriesAnswer> ReportAsync(int exitCode, params string[] arguments)
    {
        Assert.True(await RunAsync([.. arguments, "--json"]) == exitCode, $"{Output}{Errors}");
        return JsonText.Read<SeriesAnswer>(Encoding.UTF8.GetBytes(Output.ToString()));
    }

    private async Task<int> RunAsync(params string[] arguments)
    {
        Output.GetStringBuilder().Clear();
        var running = InvokeAsync(
            [SeriesCommand.Create()], ["series", .. arguments, "--addr", Admin.Address.Authority]);
        return await SkipUntilFinishedAsync("the report", running);
    }

    private sealed class AcceptingClient : IPushClient
    {
        public ValueTask<PushAnswer> PushAsync(
            IReadOnlyList<ReadOnlyMemory<byte>> body, string tenant, CancellationToken cancel,
            Func<bool>? mayLeave = null) => ValueTask.FromResult(ScriptedPushClient.Accepted);

        public void Dispose()
        {
            // Nothing is held.
        }
    }
}
