using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Docker.Engines;

/// <summary>One table of scenarios for every engine and for the stand-in. Weir runs the log pipeline of
/// <c>deploy/compose/single</c>, and the lines that a container wrote are compared with those delivered.</summary>
public abstract class EngineScenarios(IScenarioEngine engine) : IAsyncLifetime
{
    private const string Trace =
        "Traceback (most recent call last):\n  File \"backup.py\", line 7, in <module>\n    save()\nOSError: full";

    /// <summary>This line shares a record with damage, or is written before an engine notices a truncation.</summary>
    private const string Spare = "spare";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-scenario-").FullName;
    private readonly List<string> _written = [];
    private LokiSink _loki = null!;
    private WeirProcess _weir = null!;

    /// <summary>Podman skips a damaged record itself, and tells nobody.</summary>
    protected virtual bool FailsAtDamage => true;

    protected virtual bool StreamsAfterTruncation => false;

    protected IEnumerable<string> Events => ListLines(isEvent: true);

    private List<string> Delivered => [.. ListLines(isEvent: false).Where(line => line != Spare)];

    public async Task InitializeAsync()
    {
        _loki = await LokiSink.StartAsync();
        var shipped = await File.ReadAllTextAsync($"{Repository.Root}/deploy/compose/single/config.alloy");
        var logs = shipped[..shipped.IndexOf("prometheus.exporter.", StringComparison.Ordinal)]
            .Replace("unix:///var/run/docker.sock", engine.Host)
            .Replace("http://loki:3100/loki/api/v1/push", $"{_loki.PushUrl}");
        await File.WriteAllTextAsync($"{_folder}/config.alloy", logs);
        await StartWeirAsync(WeirProcess.Binary);
    }

    public async Task DisposeAsync()
    {
        await _weir.DisposeAsync();
        await _loki.DisposeAsync();
        await engine.RemoveAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("plain", "lines long exit start lines unfinished exit")]
    [InlineData("terminal", "lines long timestamp lines")]
    [InlineData("plain", "lines stop-weir lines exit start lines start-weir lines")]
    [InlineData("removes itself", "trace read exit")]
    [InlineData("plain", "trace read remove")]
    [InlineData("rotates", "freeze-weir burst thaw-weir lines")]
    [InlineData("rotates", "burst lines exit")]
    [InlineData("compresses", "stop-weir batch trickle start-weir delivered stop-weir batch start-weir")]
    [InlineData("plain", "lines trickle delivered truncate lines delivered polled lines delivered remove")]
    [InlineData("plain", "exit stop-weir damage lines start-weir delivered lines stop-weir lines start-weir")]
    [Provokes("loss.container_log_damaged", "docker.log_truncated")]
    public async Task Every_line_is_delivered_once(string container, string steps)
    {
        var fileBytes = container switch { "rotates" => 2_000_000, "compresses" => 100_000, _ => 0 };
        await BeginAsync(new ContainerOptions(container == "terminal", container == "removes itself", fileBytes)
        {
            Compresses = container == "compresses",
        });

        foreach (var step in $"{steps} delivered".Split(' ')) await PlayAsync(step);

        if (steps.Contains("damage") && FailsAtDamage) await _weir.ShowsProblemAsync("loss.container_log_damaged");
        else
        {
            var address = (await _weir.AddressAsync()).Authority;
            await Eventually.SeeAsync("a green status",
                () => WeirCommand.RunAsync("status", "--check", "--addr", address), status => status.ExitCode == 0);
        }

        await _weir.StopAsync();
        Assert.Equal(_written, Delivered);
    }

    [Fact]
    [Needs(Need.FormerRelease)]
    public async Task A_position_of_the_last_release_resumes_without_a_gap_or_a_duplicate()
    {
        await _weir.StopAsync();
        Directory.Delete($"{_folder}/data", recursive: true);
        await StartWeirAsync(Environment.GetEnvironmentVariable("WEIR_OLD")!);

        await Every_line_is_delivered_once("plain", "lines stop-weir lines start-weir lines");
    }

    /// <summary>Starts the container, and waits until Weir follows it.</summary>
    protected async Task BeginAsync(ContainerOptions options)
    {
        await engine.RunAsync(options);
        await PlayAsync("lines");
        await PlayAsync("delivered");
    }

    private Task PlayAsync(string step) => step switch
    {
        "lines" => WriteNumberedAsync(100),
        "batch" => WriteNumberedAsync(5000),
        "burst" => WriteNumberedAsync(60_000),
        "trickle" => TrickleAsync(),
        "long" => WriteAsync([new string('x', 40_000)]),
        "timestamp" => WriteAsync([$"done at {TimeProvider.System.GetUtcNow():yyyy-MM-dd'T'HH:mm:ss'Z'} sharp"]),
        "trace" => WriteAsync([Trace]),
        "unfinished" => WriteAsync(["no line break"], end: ""),
        "read" => WaitUntilReadAsync(),
        "exit" => engine.ExitAsync(),
        "start" => engine.StartAgainAsync(),
        "remove" => engine.RemoveAsync(),
        "truncate" => TruncateAsync(),
        "damage" => DamageAsync(),
        "stop-weir" => _weir.StopAsync(),
        "start-weir" => StartWeirAsync(WeirProcess.Binary),
        "freeze-weir" => _weir.FreezeAsync(),
        "thaw-weir" => _weir.ThawAsync(),
        "polled" => StreamsAfterTruncation ? Task.CompletedTask : _weir.ShowsProblemAsync("docker.log_truncated"),
        "delivered" => _loki.WaitAsync(lines => lines.Any(one => one.Line == _written[^1]), 2 * Eventually.Patience,
            () => $"the last of {_written.Count} lines\n{_weir.Log}"),
        _ => throw new ArgumentException(step),
    };

    /// <summary>Waits until Weir has read all lines, while a stage may still hold them. Podman and Docker 20 can drop
    /// the lines of the last moment before a removal.</summary>
    private Task<double> WaitUntilReadAsync() => Eventually.SeeAsync("all lines to be read",
        () => _weir.MetricAsync("loki_source_docker_target_entries_total"),
        read => read >= _written.Sum(entry => entry.Split('\n').Length));

    private IEnumerable<string> ListLines(bool isEvent) =>
        _loki.Arrivals.Where(one => one.Stream.Contains("weir_event") == isEvent).Select(one => one.Line);

    private async Task StartWeirAsync(string binary)
    {
        if (_weir is not null) await _weir.DisposeAsync();
        _weir = WeirProcess.RunAs(
            binary, _folder, "run", "config.alloy", "--storage.path=data", "--server.http.listen-addr=127.0.0.1:0");
        await _weir.AddressAsync();
    }

    private Task WriteNumberedAsync(int count) =>
        WriteAsync([.. Enumerable.Range(_written.Count, count).Select(row => $"imported row {row} of the articles")]);

    private Task WriteAsync(string[] entries, string end = "\n")
    {
        _written.AddRange(entries);
        return engine.WriteAsync(string.Join('\n', entries) + end);
    }

    /// <summary>The silence of a log that was steady is checked within seconds.</summary>
    private async Task TrickleAsync()
    {
        for (var i = 0; i < 20; i++) await Task.WhenAll(WriteNumberedAsync(1), Task.Delay(500));
    }

    private async Task TruncateAsync()
    {
        await engine.TruncateAsync();
        await engine.WriteAsync(Spare + "\n");
    }

    private async Task DamageAsync()
    {
        await engine.DamageAsync();
        await engine.StartAgainAsync();
        await engine.WriteAsync(Spare + "\n");
    }
}
