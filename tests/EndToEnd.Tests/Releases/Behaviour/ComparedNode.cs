using System.Diagnostics;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.EndToEnd.Tests.Writers;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Releases.Behaviour;

/// <summary>One build of Weir in one scenario, and what was observed of it.</summary>
internal sealed class ComparedNode(string program, int timeoutFactor) : IAsyncDisposable
{
    /// <summary>The node's folder, under a name that is the same for every node, so that labels are equal.</summary>
    public const string OwnFolder = "/proc/self/cwd";

    /// <summary>Longer than stages hold a line, plus the time that it takes to push it.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(6);

    private readonly HttpClient _client = new();
    private readonly SortedDictionary<string, string> _observations = new(StringComparer.Ordinal);
    private WeirProcess? _process;
    private string? _writerProgram;

    /// <summary>Timeouts are longer by this factor.</summary>
    public int TimeoutFactor => timeoutFactor;

    public string Folder { get; } = Directory.CreateTempSubdirectory("weir-compared-").FullName;

    public string Address { get; } = $"127.0.0.1:{LoopbackPort.Pick()}";

    public WeirProcess Process => _process!;

    public IReadOnlyDictionary<string, string> Observations => _observations;

    public static string DescribeEndpoint(object url) => $$"""
        loki.write "out" {
          endpoint {
            url                = "{{url}}"
            batch_wait         = "200ms"
            max_backoff_period = "1s"
          }
        }

        """;

    public void Observe(string key, object? value) => _observations.Add(key, $"{value ?? "none"}");

    public void ObserveSet(string key, IEnumerable<string> values) =>
        Observe(key, string.Join(", ", values.Distinct().Order(StringComparer.Ordinal).DefaultIfEmpty("none")));

    public async Task StartAsync(string configuration, params string[] flags)
    {
        await File.WriteAllTextAsync(Path.Combine(Folder, "config.alloy"), configuration);
        _process = WeirProcess.RunAs(
            _writerProgram ?? program, Folder,
            ["run", "config.alloy", "--storage.path=data", $"--server.http.listen-addr={Address}", .. flags]);
        _client.BaseAddress = await _process.AddressAsync();
    }

    public ComparedNode CreatePeer() => new(program, timeoutFactor);

    /// <param name="command">Of <c>weir cluster</c>.</param>
    public async Task EnrolAsync(string name, string[] command, string configuration, bool isWriter = false)
    {
        List<string> flags = [$"--cluster.node-name={name}"];
        if (isWriter)
        {
            // A writer also binds a neighbouring port, so it gets an address of its own.
            var port = LoopbackPort.Pick();
            var address = $"127.9.{port / 256}.{port % 256}:{port}";
            flags.AddRange($"--cluster.listen-addr={address}", $"--cluster.advertise-addr={address}");
            _writerProgram = program == WeirProcess.Binary ? FleetNode.OrdinaryBuild : program;
        }

        await RunClusterAsync([.. command, "--no-start", .. flags]);
        await StartAsync(configuration, [.. flags]);
    }

    public async Task<string> RunClusterAsync(params string[] arguments)
    {
        var (exitCode, output, errors) = await WeirCommand.RunProgramAsync(
            _writerProgram ?? program, ["cluster", .. arguments, $"--storage.path={Folder}/data"]);
        Assert.True(exitCode == 0, errors);
        return output.Trim();
    }

    public async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await _client.GetStringAsync(path))!;

    public Task<(int ExitCode, string Output, string Errors)> AskAsync(params string[] arguments) =>
        WeirCommand.RunProgramAsync(program, [.. arguments, "--addr", Address]);

    public async Task<List<string>> ListProblemsAsync() =>
        [.. (await GetAsync("api/v1/overview"))["problems"]!.AsArray().Select(problem => $"{problem!["code"]}")];

    /// <summary>Waits until a count has reached its goal or stands still. Falling short is an observation.</summary>
    public async Task SettleAsync(Func<Task<int>> count, int goal)
    {
        var still = Stopwatch.StartNew();
        var last = await count();
        while (last < goal && still.Elapsed < SettleTime * timeoutFactor)
        {
            await Task.Delay(250);
            var now = await count();
            if (now != last) still.Restart();
            last = now;
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is not null) await _process.DisposeAsync();
        _client.Dispose();
        Directory.Delete(Folder, recursive: true);
    }
}
