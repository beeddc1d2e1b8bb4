using System.Globalization;
using System.Text.Json;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Chaos;

/// <summary><c>weir audit</c> where a Loki has lost lines and has others twice: here the embedded store of another
/// node.</summary>
public sealed class AuditTests : IAsyncLifetime
{
    private const int Hours = 3;
    private const int LinesOfHour = 1500; // more than a page
    private const int Lost = 7;
    private const int Doubled = 5;

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-audit-").FullName;
    private readonly DateTimeOffset _first = FullHour(TimeProvider.System.GetUtcNow()).AddHours(-Hours);
    private WeirProcess _store = null!;
    private FaultyProxy _proxy = null!;

    public async Task InitializeAsync()
    {
        _store = WeirProcess.Start(
            Write("store.alloy", ""), Path.Combine(_folder, "store"), "--store.enabled", "true");
        _proxy = await FaultyProxy.StartAsync(await _store.AddressAsync());
    }

    public async Task DisposeAsync()
    {
        await _proxy.DisposeAsync();
        await _store.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task It_names_stream_and_hour_of_seven_lost_and_five_doubled_lines()
    {
        WriteLog("whole");
        await using var node = WeirProcess.Start(Write("node.alloy", Source + Destination), Data("node"));
        await ArrivedAsync(node, files: 1);

        var whole = await AuditAsync(node);
        Assert.Equal((0, "of 4500 lines in 1 streams every one is there once"),
            (whole.ExitCode, whole.Output.Split(',')[0]));

        await AssertFaultsAreFoundAsync(node, node);

        await _store.KillAsync();
        var silent = await AuditAsync(node);
        Assert.Equal(2, silent.ExitCode);
        Assert.Contains("the endpoint returned 502", silent.Errors);
    }

    [Fact]
    [Needs(Need.RabbitMq)]
    public async Task In_a_cluster_a_writer_answers_for_what_agents_have_read()
    {
        var broker = await SharedBroker.AddVirtualHostAsync();
        string Cluster(string role) => $$"""
            cluster {
              brokers   = ["{{broker}}"]
              roles     = ["{{role}}"]
              shards    = 4
              node_name = "{{role}}"
            }


            """;
        WriteLog("whole");
        await using var agent = WeirProcess.Start(
            Write("agent.alloy", Cluster("agent") + Source + "loki.write \"default\" { }\n"), Data("agent"));
        await using var writer = WeirProcess.Start(
            Write("writer.alloy", Cluster("writer") + Destination), Data("writer"));
        await ArrivedAsync(agent, files: 1);

        await AssertFaultsAreFoundAsync(agent, writer);

        var elsewhere = await AuditAsync(agent);
        Assert.Equal(2, elsewhere.ExitCode);
        Assert.Contains("ask node writer, --addr ", elsewhere.Errors);
    }

    /// <summary>Lines of one hour are lost, and lines of another file and hour arrive twice.</summary>
    private async Task AssertFaultsAreFoundAsync(WeirProcess reader, WeirProcess asked)
    {
        // Only the last hour is always recent enough for a missing line to be lost: Loki can hide older ones.
        _proxy.Swallows = line => IsWithin(line, "lossy", hour: 2, Lost);
        _proxy.Repeats = line => IsWithin(line, "doubled", hour: 1, Doubled);
        WriteLog("lossy");
        WriteLog("doubled");
        await ArrivedAsync(reader, files: 3);

        var said = await AuditAsync(asked);
        var exact = await AuditAsync(asked, "--json");

        Assert.Equal((1, 1), (said.ExitCode, exact.ExitCode));
        Assert.True(said.Output.Contains(
            "of 13500 lines in 3 streams 7 are lacking and 5 are doubled", StringComparison.Ordinal), said.Output);
        using var answer = JsonDocument.Parse(exact.Output);
        Assert.Equal(
            [Finding("doubled", hour: 1, 0, Doubled), Finding("lossy", hour: 2, Lost, 0)],
            answer.RootElement.GetProperty("findings").EnumerateArray().Select(one => (
                one.GetProperty("labels").GetString()!, one.GetProperty("hour").GetDateTimeOffset(),
                one.GetProperty("lacking").GetInt32(), one.GetProperty("doubled").GetInt32())));
    }

    private (string Labels, DateTimeOffset Hour, int Lacking, int Doubled) Finding(
        string file, int hour, int lacking, int doubled) =>
        ($$"""{filename="{{_folder}}/{{file}}.log", job="files"}""", _first.AddHours(hour), lacking, doubled);

    /// <summary>Whether a line is one of the first of its hour.</summary>
    private static bool IsWithin(string line, string file, int hour, int lines)
    {
        var words = line.Split(' ');
        var number = int.Parse(words[2], CultureInfo.InvariantCulture) - hour * LinesOfHour;
        return words[1] == file && number >= 0 && number < lines;
    }

    private static DateTimeOffset FullHour(DateTimeOffset time) => time.AddTicks(-(time.Ticks % TimeSpan.TicksPerHour));

    private static Task<(int ExitCode, string Output, string Errors)> AuditAsync(
        WeirProcess node, params string[] more) => AuditAsync(node.AddressAsync(), more);

    private static async Task<(int ExitCode, string Output, string Errors)> AuditAsync(
        Task<Uri> address, string[] more) => await WeirCommand.RunAsync(
            ["audit", """{job="files"}""", "--since", "5h", "--addr", (await address).ToString(), .. more]);

    /// <summary>Waits until every line that was read is delivered, as far as Weir knows.</summary>
    private static async Task ArrivedAsync(WeirProcess node, int files)
    {
        var lines = files * Hours * LinesOfHour;
        using var late = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (await node.BalanceAsync() is var (read, delivered) && (read, delivered) != (lines, lines))
        {
            Assert.False(late.IsCancellationRequested, $"{read} read and {delivered} delivered of {lines} lines");
            await Task.Delay(100, CancellationToken.None);
        }
    }

    /// <summary>Lines <c>TIME FILE NUMBER</c>, spread over the hours.</summary>
    private void WriteLog(string name)
    {
        var lines = Enumerable.Range(0, Hours * LinesOfHour).Select(number =>
        {
            var time = _first + (number + 0.5) * TimeSpan.FromHours(1) / LinesOfHour;
            return $"{time.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture)} {name} {number}\n";
        });
        Write($"{name}.log", string.Concat(lines));
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return path;
    }

    private string Data(string node) => Path.Combine(_folder, node);

    private string Source => $$"""
        local.file_match "logs" {
          path_targets = [{ __path__ = "{{_folder}}/*.log", job = "files" }]
          sync_period  = "1s"
        }

        loki.source.file "logs" {
          targets    = local.file_match.logs.targets
          forward_to = [loki.process.times.receiver]
        }

        loki.process "times" {
          stage.regex {
            expression = "^(?P<time>\\S+)"
          }

          stage.timestamp {
            source = "time"
            format = "RFC3339Nano"
          }

          forward_to = [loki.write.default.receiver]
        }


        """;

    private string Destination => $$"""
        loki.write "default" {
          endpoint {
            url = "{{_proxy.PushUrl}}"
          }
        }

        """;
}
