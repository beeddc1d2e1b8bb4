using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>A host or a writer on a machine of its own, over all lives of its process.</summary>
internal sealed class FleetNode : IAsyncDisposable
{
    /// <summary>The build that can be a writer: that of WEIR_WRITER_BINARY, or else the one beside the tests.
    /// </summary>
    public static readonly string OrdinaryBuild =
        Environment.GetEnvironmentVariable("WEIR_WRITER_BINARY") is { Length: > 0 } precompiled
            ? precompiled : Path.Combine(AppContext.BaseDirectory, "weir");

    private readonly string _folder;
    private readonly List<WeirProcess> _lives = [];
    private readonly HttpClient _client = new();

    public FleetNode(string name, string folder, Machine machine, string program)
    {
        (Name, _folder, Machine, Program) = (name, folder, machine, program);
        Storage = Path.Combine(folder, $"{name}-data");
        machine.LetIn(Port);
    }

    public string Name { get; }

    public Machine Machine { get; }

    /// <summary>Of its admin endpoint; the tests reach it there too.</summary>
    public int Port { get; } = LoopbackPort.Pick();

    public string Program { get; set; }

    public string Storage { get; set; }

    public string Configuration { get; set; } = "";

    /// <summary>False starts it without a configuration file.</summary>
    public bool HasFile { get; set; } = true;

    /// <summary>As <c>NAME=value</c>, for the next start and for commands.</summary>
    public List<string> Variables { get; } = [];

    public List<string> Flags { get; } = [];

    public WeirProcess Process => _lives[^1];

    public bool IsRunning => _lives is [.., { HasExited: false }];

    /// <summary>Of all its lives.</summary>
    public string Log => string.Join("-- started again\n", _lives.Select(life => life.Log));

    /// <summary>For the message of a failure, because the summary of a run has no logs.</summary>
    public string? LastWarning => Process.Log.Split('\n')
        .LastOrDefault(line => line.Split(' ') is [_, "level=warn" or "level=error", ..]);

    /// <summary>Makes its clock differ from that of the others.</summary>
    /// <param name="offset">As <c>+1h</c>.</param>
    public static string[] ClockOf(string offset) =>
        ["LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1", $"FAKETIME={offset}", "FAKETIME_DONT_FAKE_MONOTONIC=1"];

    /// <summary>Starts the node, and waits until it is ready.</summary>
    /// <param name="command">None: <c>run</c>.</param>
    public async Task StartAsync(params string[] command)
    {
        await LaunchAsync(command);
        await Eventually.SeeAsync($"{Name} is ready", () => GetAsync("/-/ready"), answer => answer.IsOk);
    }

    /// <summary>Starts the node, and waits only for its admin endpoint.</summary>
    public async Task LaunchAsync(params string[] command)
    {
        var path = await SaveConfigurationAsync();
        var line = CommandLine([
            .. command.DefaultIfEmpty("run"), .. HasFile ? new[] { path } : [],
            "--storage.path", Storage, "--cluster.node-name", Name,
            "--server.http.listen-addr", $"127.0.0.1:{Port}", .. Flags]);
        _lives.Add(WeirProcess.RunAs(line[0], _folder, line[1..]));
        await Process.AddressAsync();
    }

    public async Task ReloadAsync()
    {
        await SaveConfigurationAsync();
        (await AskAsync("reload")).Expect(0);
    }

    /// <summary>Waits until <c>weir status --check</c> finds no problem.</summary>
    public async Task HealthyAsync()
    {
        await Eventually.SeeAsync($"{Name} reports no problem", () => GetAsync("/api/v1/overview"),
            answer => $"{JsonNode.Parse(answer.Text)!["level"]}" == "ok");
        await Eventually.SeeAsync("exit code 0", () => AskAsync("status", "--check"), result => result.ExitCode == 0);
    }

    public Task JoinAsync(string token) => StartAsync("cluster", "join", token);

    public async Task StopAsync() => Assert.Equal(0, await Process.StopAsync());

    /// <summary>Runs <c>weir cluster</c> on the node's folder.</summary>
    public Task<CommandResult> ClusterAsync(params string[] arguments) =>
        Machine.RunAsync(CommandLine(["cluster", .. arguments, "--storage.path", Storage]));

    /// <summary>Runs a command that asks this node.</summary>
    public Task<CommandResult> AskAsync(params string[] arguments) => Machine.RunAsync(Asking(null, arguments));

    /// <param name="token">An operator's; null for none.</param>
    /// <returns>The command line that asks this node.</returns>
    public string[] Asking(string? token, params string[] arguments) =>
    [
        .. Machine.Prefix, "env", $"WEIR_TOKEN={token}", WeirProcess.Binary, .. arguments,
        "--addr", $"127.0.0.1:{Port}",
    ];

    public async Task<(bool IsOk, string Text)> GetAsync(string path)
    {
        using var answer = await _client.GetAsync($"http://127.0.0.1:{Port}{path}");
        return (answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>Waits until a list of its API has such an element.</summary>
    /// <param name="list"><c>members</c>, <c>shards</c> or <c>lanes</c> of the cluster, or a path.</param>
    /// <param name="fields">Name, value, name, value…</param>
    public async Task<JsonNode> ShowsAsync(string list, params string[] fields)
    {
        bool IsIt(JsonNode? one) => fields.Chunk(2).All(field => $"{one![field[0]]}" == field[1]);
        var all = await Eventually.SeeAsync(
            $"{Name} shows in {list}: {string.Join(' ', fields)}", () => ListAsync(list), seen => seen.Any(IsIt));
        return all.First(IsIt)!;
    }

    /// <inheritdoc cref="ShowsAsync" path="/param"/>
    public async Task<JsonArray> ListAsync(string list)
    {
        var answer = JsonNode.Parse((await GetAsync(list[0] == '/' ? list : "/api/v1/cluster")).Text)!;
        return (list[0] == '/' ? answer : answer[list]!).AsArray();
    }

    public Task MetricAsync(string name, Func<double, bool> holds) =>
        Eventually.SeeAsync($"{name} of {Name}", () => Process.MetricAsync(name), holds);

    /// <summary>Waits until its log and its counter tell of a refusal.</summary>
    /// <param name="side"><c>host</c> or <c>writer</c>.</param>
    public static Task RefusalAsync(IEnumerable<FleetNode> anyOf, string side, string reason, string text) =>
        Eventually.SeeAsync($"the {side} says and counts \"{text}\"", async () =>
        {
            var series = $$"""weir_fleet_refusals_total{side="{{side}}",reason="{{reason}}"}""";
            foreach (var node in anyOf.Where(one => one.Log.Contains(text, StringComparison.Ordinal)))
                if (await node.Process.MetricAsync(series) > 0) return true;
            return false;
        }, isTold => isTold);

    public async ValueTask DisposeAsync()
    {
        foreach (var life in _lives) await life.DisposeAsync();
        _client.Dispose();
        await Machine.DisposeAsync();
    }

    public async Task<string> SaveConfigurationAsync()
    {
        var path = Path.Combine(_folder, $"{Name}.alloy");
        await File.WriteAllTextAsync(path, Configuration);
        return path;
    }

    private string[] CommandLine(string[] arguments) =>
        [.. Machine.Prefix, "env", .. Variables, Program, .. arguments];
}
