using System.Diagnostics;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.EndToEnd.Tests.Kafka;

/// <summary>Real nodes read what <c>kcat</c> writes to three mock brokers. The library and the node's spool are those
/// of the package.</summary>
[Needs(Need.Kcat)]
public sealed class KafkaTests : SinkTrial
{
    private const int Partitions = 6;
    private const int BurstLines = 300;

    // Errors of the protocol that the library does not try to mend.
    private const int InvalidCommitSize = 28;
    private const int GroupAuthorizationFailed = 30;

    private static readonly bool IsLong = Environment.GetEnvironmentVariable("WEIR_LONG") == "1";

    private readonly MockKafka _kafka = new(brokers: 3);
    private readonly ITestOutputHelper _output;
    private int _written;

    public KafkaTests(ITestOutputHelper output)
    {
        _output = output;
        _kafka.CreateTopic("logs", Partitions);
    }

    public static TheoryData<string> Assignors => IsLong ? ["range", "roundrobin", "sticky"] : ["sticky"];

    public override async Task DisposeAsync()
    {
        _kafka.Dispose();
        await base.DisposeAsync();
    }

    [Fact]
    public async Task Kills_lose_and_double_nothing()
    {
        var (kills, seed) = (IsLong ? 20 : 2, Environment.TickCount);
        _output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var configuration = ConfigureKafka("range");

        for (var kill = 0; kill < kills; kill++)
        {
            // In every other life the group learns nothing, and only the spool knows where to go on.
            var isAlone = kill % 2 == 0;
            if (isAlone) _kafka.Refuse(MockKafka.OffsetCommit, InvalidCommitSize);
            await using var weir = Start(configuration);
            await WriteUntilAsync(weir, "weir_source_kafka_messages_total", read => read > 0);
            if (isAlone) await AllArrivedAsync();
            for (var burst = random.Next(1, 8); burst > 0; burst--) await WriteAsync();
            await weir.KillAsync();
            _kafka.Allow(MockKafka.OffsetCommit);
        }

        await using var last = Start(configuration);
        await WriteAsync();
        await AllArrivedAsync();
        Assert.Equal((_written, _written), await last.BalanceAsync());
        Assert.Equal(0, await last.StopAsync());
        _output.WriteLine($"{kills} kills, {_written} lines, {Sink.Count - _written} doubled");
        Assert.Equal(_written, Sink.Count);
    }

    [Theory]
    [MemberData(nameof(Assignors))]
    public async Task Members_that_come_die_and_leave_lose_nothing(string assignor)
    {
        const string Owned = "weir_source_kafka_partitions";
        var configuration = ConfigureKafka(assignor);
        await using var staying = Start(configuration);
        await WriteUntilAsync(staying, Owned, owned => owned == Partitions);

        // A member's lines are in its own spool, so the last one has to deliver them.
        for (var kills = IsLong ? 2 : 1; kills >= 0; kills--)
        {
            await using var passing = WeirProcess.Start(configuration, Path.Combine(Folder, "passing"));
            await WriteUntilAsync(passing, "weir_source_kafka_messages_total", read => read > 0);
            if (kills > 0) await passing.KillAsync();
            else
            {
                await AllArrivedAsync();
                Assert.Equal(0, await passing.StopAsync());
            }
        }

        await WriteUntilAsync(staying, Owned, owned => owned == Partitions);
        await AllArrivedAsync();
        _output.WriteLine($"{assignor}: {_written} lines, {Sink.Count - _written} doubled");
    }

    [Fact]
    public async Task The_file_of_Promtail_is_run_and_a_dry_run_before_takes_nothing_from_the_group()
    {
        await WriteAsync();
        var file = Configure(
            $$"""
            clients: [{url: "{{Sink.PushUrl}}", batchwait: 10ms}]
            scrape_configs:
            - job_name: kafka
              kafka: {brokers: [{{_kafka.Brokers}}], topics: ["^log"], labels: {job: shop}, version: 2.8.0}
              relabel_configs:
              - {action: labelmap, regex: __meta_kafka_(topic|group_id)}
            """, "promtail.yaml");
        _kafka.Refuse(MockKafka.JoinGroup, GroupAuthorizationFailed);
        await using (var dry = Start(file, "--dry-run"))
        {
            await dry.SaidAsync($"{BurstLines - 1} served");
            Assert.Equal(0, await dry.StopAsync());
        }

        _kafka.Allow(MockKafka.JoinGroup);
        await using var weir = Start(file);

        await AllArrivedAsync();
        Assert.Equal(
            ["""{group_id="promtail", job="shop", topic="logs"}"""],
            Sink.Arrivals.Select(arrival => arrival.Stream).Distinct());
        Assert.Contains("librdkafka", await File.ReadAllTextAsync($"/proc/{weir.Id}/maps"), StringComparison.Ordinal);
    }

    [Fact]
    [Provokes("kafka.library_missing")]
    public async Task Without_the_library_only_this_component_fails_and_a_node_without_it_loads_nothing()
    {
        var files = ConfigureFiles("batch_wait = \"10ms\"", Sink);
        await File.WriteAllTextAsync(Path.Combine(Folder, "a.log"), "one\n");
        await using (var without = Start(files))
        {
            await Sink.WaitAsync(arrivals => arrivals.Any(), Eventually.Patience, "the first line");
            var loaded = await File.ReadAllTextAsync($"/proc/{without.Id}/maps");
            Assert.DoesNotContain("librdkafka", loaded, StringComparison.Ordinal);
            Assert.DoesNotContain("Confluent", loaded, StringComparison.Ordinal);
        }

        await File.AppendAllTextAsync(files, Source("range"));
        await using var weir = WeirProcess.RunAs(
            CopyProgramWithout("librdkafka.so"), Folder,
            "run", files, "--storage.path", Data, "--server.http.listen-addr", "127.0.0.1:0");

        await weir.HealthSaysAsync("loki.source.kafka");
        using var client = new HttpClient { BaseAddress = await weir.AddressAsync() };
        Assert.Contains(
            "kafka.library_missing", await client.GetStringAsync("api/v1/components"), StringComparison.Ordinal);
        await File.AppendAllTextAsync(Path.Combine(Folder, "a.log"), "two\n");
        await Sink.WaitAsync(arrivals => arrivals.Any(one => one.Line == "two"), Eventually.Patience, "the next line");
    }

    /// <returns>The path of the program.</returns>
    private string CopyProgramWithout(string lacking)
    {
        var copy = Directory.CreateDirectory(Path.Combine(Folder, "program")).FullName;
        foreach (var path in Directory.EnumerateFileSystemEntries(Path.GetDirectoryName(WeirProcess.Binary)!))
        {
            // Libraries are looked for beside these, wherever a link leads.
            var name = Path.GetFileName(path);
            if (name is "weir" or "weir.dll" or "Confluent.Kafka.dll") File.Copy(path, Path.Combine(copy, name));
            else if (name != lacking) File.CreateSymbolicLink(Path.Combine(copy, name), path);
        }

        return Path.Combine(copy, "weir");
    }

    /// <remarks>The mock takes as long for each rebalance as a session lasts.</remarks>
    private string Source(string assignor) => $$"""
        loki.source.kafka "logs" {
          forward_to      = [loki.write.sink.receiver]
          brokers         = ["{{_kafka.Brokers}}"]
          topics          = ["logs"]
          assignor        = "{{assignor}}"
          session_timeout = "1500ms"
        }

        """;

    private string ConfigureKafka(string assignor) => Configure(Source(assignor) + $$"""
        loki.write "sink" {
          endpoint {
            url        = "{{Sink.PushUrl}}"
            batch_wait = "20ms"
          }
        }
        """);

    private Task AllArrivedAsync() => Sink.WaitAsync(
        arrivals => Sink.Count >= _written && arrivals.Select(arrival => arrival.Line).Distinct().Count() == _written,
        Eventually.Patience, () => $"some of {_written} lines");

    private Task<double> WriteUntilAsync(WeirProcess weir, string metric, Func<double, bool> holds) =>
        Eventually.SeeAsync(metric, async () =>
        {
            await WriteAsync();
            return await weir.MetricAsync(metric);
        }, holds);

    /// <summary>Writes the next numbered lines, spread over all partitions.</summary>
    private async Task WriteAsync()
    {
        string[] arguments =
            ["-P", "-b", _kafka.Brokers, "-t", "logs", "-z", "lz4", "-X", "sticky.partitioning.linger.ms=0"];
        using var kcat = Process.Start(new ProcessStartInfo("kcat", arguments) { RedirectStandardInput = true })!;
        await kcat.StandardInput.WriteAsync(
            string.Concat(Enumerable.Range(_written, BurstLines).Select(number => $"{number} served\n")));
        kcat.StandardInput.Close();
        await kcat.WaitForExitAsync().WaitAsync(Eventually.Patience);
        Assert.Equal(0, kcat.ExitCode);
        _written += BurstLines;
    }
}
