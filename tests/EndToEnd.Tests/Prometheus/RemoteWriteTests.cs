using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Prometheus;

/// <summary>Samples from a sender through a real node to a real Prometheus.</summary>
[Needs(Need.Prometheus)]
public sealed class RemoteWriteTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Series = 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);
    private static readonly int Kills = Environment.GetEnvironmentVariable("WEIR_LONG") == "1" ? 20 : 5;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-samples-");
    private readonly int _port = LoopbackPort.Pick();
    private PrometheusServer _prometheus = null!;
    private SampleSender _sender = null!;

    public async Task InitializeAsync()
    {
        _prometheus = await PrometheusServer.StartAsync();
        _sender = new SampleSender(new Uri($"http://127.0.0.1:{_port}/api/v1/metrics/write"), Series);
    }

    public async Task DisposeAsync()
    {
        _sender.Dispose();
        await _prometheus.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Every_sample_is_there_once_and_in_order_after_kills_and_an_endpoint_in_trouble()
    {
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        await using var endpoint = await TroubledEndpoint.StartAsync(_prometheus.Address);
        SinkMood[] moods = [SinkMood.Throttle, SinkMood.Fail, SinkMood.StoreThenFail, SinkMood.Hang];
        endpoint.Mood = () =>
        {
            lock (random) return random.Next(3) == 0 ? moods[random.Next(moods.Length)] : SinkMood.Accept;
        };
        var configuration = Write(Samples(new Uri(endpoint.Url, "/api/v1/write")));
        var weir = WeirProcess.Start(configuration, Storage);
        try
        {
            for (var kill = 0; kill < Kills; kill++)
            {
                var sending = _sender.SendAsync(25);
                await Task.Delay(random.Next(200, 1500));
                await weir.DisposeAsync();
                weir = WeirProcess.Start(configuration, Storage);
                if (kill == Kills / 2) await _prometheus.LeaveAsync();
                await sending;
                if (kill == Kills / 2) await _prometheus.ReturnAsync();
            }

            endpoint.Mood = () => SinkMood.Accept;
            await _prometheus.ArrivedAsync(_sender, Series, Patience, () => weir.Log);
            Assert.Equal(0, await weir.MetricAsync("weir_spool_dead_letters"));
        }
        finally
        {
            await weir.DisposeAsync();
        }
    }

    [Fact]
    public async Task Samples_that_are_too_old_do_not_count_as_delivered_after_a_failure_of_a_proxy()
    {
        using (var direct = new SampleSender(new Uri(_prometheus.Address, "/api/v1/write"), 1, minutesAgo: 0))
            await direct.SendAsync(1); // from now on it takes nothing that is an hour older
        await using var endpoint = await TroubledEndpoint.StartAsync(_prometheus.Address);
        var pushes = 0;
        endpoint.Mood = () => Interlocked.Increment(ref pushes) == 1 ? SinkMood.Fail : SinkMood.Accept;
        await using var weir = WeirProcess.Start(Write(Samples(new Uri(endpoint.Url, "/api/v1/write"))), Storage);
        using var old = new SampleSender(new Uri($"http://127.0.0.1:{_port}/api/v1/metrics/write"), 100, 120);

        await old.SendAsync(1);
        await weir.SaidAsync("unconfirmed");

        Assert.Equal(100, await weir.MetricAsync("prometheus_remote_storage_samples_failed_total"));
        Assert.Equal(0, await weir.MetricAsync("prometheus_remote_storage_samples_total"));
        Assert.Equal(1, await _prometheus.NumberAsync("count(count_over_time(numbered[3h] offset -1m))"));
    }

    [Fact]
    public async Task Of_a_backlog_across_the_age_limit_all_newer_samples_arrive()
    {
        await using var endpoint = await TroubledEndpoint.StartAsync(_prometheus.Address);
        endpoint.Mood = () => SinkMood.Throttle;
        await using var weir = WeirProcess.Start(Write(Samples(new Uri(endpoint.Url, "/api/v1/write"))), Storage);
        using var old = new SampleSender(new Uri($"http://127.0.0.1:{_port}/api/v1/metrics/write"), Series, 63);
        using var direct = new SampleSender(new Uri(_prometheus.Address, "/api/v1/write"), 1, minutesAgo: 0);
        await direct.SendAsync(1);
        var limit = direct.Expected.Single().Timestamp - 3_600_000;

        await old.SendAsync(240);
        endpoint.Mood = () => SinkMood.Accept;

        // Series 0 has the direct sample, so all of its backlog is out of order.
        var accepted = (Series - 1) * old.Expected.Count(sample => sample.Timestamp >= limit);
        await _prometheus.UntilAsync(
            "sum(count_over_time(numbered{series!=\"0\"}[3h]))", accepted, Patience, () => weir.Log);
    }

    [Fact]
    public async Task A_dead_endpoint_of_samples_delays_no_lines_and_one_of_lines_no_samples()
    {
        await using var sink = await LokiSink.StartAsync();
        await _prometheus.LeaveAsync();
        var log = Path.Combine(_folder.FullName, "a.log");
        await File.WriteAllTextAsync(log, "first\n");
        var configuration = Write($$"""
            {{Samples(new Uri(_prometheus.Address, "/api/v1/write"))}}
            loki.source.file "a" {
              targets    = [{ __path__ = "{{log}}" }]
              forward_to = [loki.write.a.receiver]
            }
            loki.write "a" {
              endpoint {
                url        = "{{sink.PushUrl}}"
                batch_wait = "100ms"
              }
            }
            """);
        await using var weir = WeirProcess.Start(configuration, Storage);

        await _sender.SendAsync(5);
        await sink.WaitAsync(arrivals => arrivals.Count() == 1, Patience, "the first line");
        await sink.LeaveAsync();
        await File.AppendAllTextAsync(log, "second\n");
        await _prometheus.ReturnAsync();
        await _sender.SendAsync(5);
        await _prometheus.ArrivedAsync(_sender, Series, Patience, () => weir.Log);

        Assert.Equal(1, sink.Count);
        await sink.ReturnAsync();
        await sink.WaitAsync(arrivals => arrivals.Count() == 2, Patience, "the second line");
    }

    [Fact]
    public async Task Types_and_help_texts_of_an_exporter_come_along_with_its_samples()
    {
        await using var endpoint = await TroubledEndpoint.StartAsync(_prometheus.Address);
        var configuration = Write($$"""
            {{Samples(new Uri(endpoint.Url, "/api/v1/write"))}}
            prometheus.exporter.unix "host" { }
            prometheus.scrape "host" {
              targets         = prometheus.exporter.unix.host.targets
              forward_to      = [prometheus.remote_write.out.receiver]
              scrape_interval = "2s"
              scrape_timeout  = "2s"
            }
            """);
        await using var weir = WeirProcess.Start(configuration, Storage);

        await _prometheus.UntilAsync("count(node_load1)", 1, Patience, () => weir.Log);
        await _prometheus.UntilAsync("count(up)", 1, Patience, () => weir.Log);

        Assert.Contains("2 node_load1 1m load average.", endpoint.Metadata);
        Assert.Contains("1 node_cpu_seconds_total Seconds the CPUs spent in each mode.", endpoint.Metadata);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task Late_samples_arrive_once_after_following_their_remedy()
    {
        var url = new Uri(_prometheus.Address, "/api/v1/write");
        await using var weir = WeirProcess.Start(Write(Samples(url)), Storage);
        using var current = new SampleSender(url, Series, minutesAgo: 1);
        await current.SendAsync(1);
        await _sender.SendAsync(1);
        await weir.ShowsProblemAsync("rejected.late_samples");
        var address = (await weir.AddressAsync()).Authority;

        var status = (await WeirCommand.RunAsync("status", "--addr", address)).Output;
        var setting = status.Split("raise ")[1].Split(' ')[0];
        await _prometheus.ReconfigureAsync($"storage: {{ tsdb: {{ {setting}: 1h }} }}\n");
        var resend = status.Split('`').Single(part => part.StartsWith("weir deadletters", StringComparison.Ordinal));
        Assert.Equal(0, (await WeirCommand.RunAsync(resend.Split(' ')[1..])).ExitCode);

        await _prometheus.UntilAsync("sum(count_over_time(numbered[1h]))", 2 * Series, Patience, () => weir.Log);
        Assert.Equal("[]", (await WeirCommand.RunAsync("deadletters", "--json", "--addr", address)).Output.Trim());
    }

    private string Storage => Path.Combine(_folder.FullName, "storage");

    private string Write(string configuration)
    {
        var path = Path.Combine(_folder.FullName, "config.alloy");
        File.WriteAllText(path, configuration);
        return path;
    }

    private string Samples(Uri url) => $$"""
        prometheus.receive_http "in" {
          http {
            listen_address = "127.0.0.1"
            listen_port    = {{_port}}
          }
          forward_to = [prometheus.remote_write.out.receiver]
        }
        prometheus.remote_write "out" {
          endpoint {
            url            = "{{url}}"
            remote_timeout = "2s"
            queue_config {
              batch_send_deadline = "200ms"
              max_backoff         = "500ms"
            }
          }
        }
        """;
}
