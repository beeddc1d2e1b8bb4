using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>One node grows from the embedded store to a fleet while its logs are written. Each step does only what the
/// Compose guide, the status or <c>weir cluster join</c> says.</summary>
[Needs(Need.Namespaces)]
public sealed class GrowthTests : IAsyncLifetime
{
    private const string NoCounts = """{"status":"success","data":{"resultType":"matrix","result":[]}}""";

    private static readonly string[] Logs = ["app.log", "syslog"];

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-growth-").FullName;
    private readonly string _address = $"127.0.0.1:{LoopbackPort.Pick()}";
    private readonly List<string> _variables = [];
    private readonly CancellationTokenSource _stopWriting = new();
    private LokiSink _loki = null!;
    private WeirProcess? _node;
    private WeirProcess? _writer;
    private string[] _file = [];
    private Task _writing = Task.CompletedTask;
    private volatile int _written;

    public async Task InitializeAsync()
    {
        _loki = await LokiSink.StartAsync();
        Directory.CreateDirectory($"{_folder}/log");
        Directory.CreateDirectory($"{_folder}/run");
        WriteLines();
        _writing = WriteAsync();
    }

    public async Task DisposeAsync()
    {
        await _stopWriting.CancelAsync();
        await _writing;
        if (_node is not null) await _node.DisposeAsync();
        if (_writer is not null) await _writer.DisposeAsync();
        await _loki.DisposeAsync();
        _stopWriting.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task A_node_grows_into_a_fleet_with_every_line_and_a_green_status()
    {
        await RestartAsync();
        await Eventually.SeeAsync("both logs", SearchAsync, lines => Logs.All(log => lines.Contains($"{log}-1")));
        await SeeGreenAsync();

        _variables.Add($"WEIR_LOKI_URL={_loki.PushUrl}");
        await RestartAsync();
        var firstForLoki = _written + 1;
        await SeeDeliveryAsync();

        await AddTenantAsync();
        await SeeDeliveryAsync();

        _file = [$"{_folder}/config.alloy"];
        await File.WriteAllTextAsync(_file[0], (await AskAsync("config", "export")).Output);
        await RestartAsync();
        await SeeDeliveryAsync();

        await JoinAsync();
        await _stopWriting.CancelAsync();
        await _writing;
        await SeeDeliveryAsync(_written);

        var delivered = FindLines(string.Join(' ', _loki.Arrivals.Select(arrival => arrival.Line)));
        Assert.Equal(delivered.Distinct(), delivered);
        Assert.Empty(ListLines(firstForLoki).Except(delivered));
        var stored = await Eventually.SeeAsync("the copy", SearchAsync, lines => lines.Count >= ListLines(1).Count);
        Assert.Equal(ListLines(1).Order(), stored.Order());
    }

    private async Task AddTenantAsync()
    {
        _loki.Gateway = (context, next) =>
        {
            if (!context.Request.Headers.ContainsKey("X-Scope-OrgID"))
            {
                context.Response.StatusCode = StatusCodes.Status401Unauthorized;
                return context.Response.WriteAsync("no org id");
            }

            // The sink cannot count. With a count of 0, the audit reads the lines.
            return context.Request.Query.ContainsKey("step") ? context.Response.WriteAsync(NoCounts) : next(context);
        };
        var status = await Eventually.SeeAsync(
            "the remedy", () => AskAsync("status"), status => status.Output.Contains("[endpoint.unauthorized]"));
        Assert.Contains("WEIR_LOKI_TENANT", status.Output + status.Errors);
        Assert.DoesNotContain("credentials", status.Output);

        _variables.Add("WEIR_LOKI_TENANT=shop");
        await RestartAsync();
        await SeeDeliveryAsync(); // the audit would report a backlog as missing lines

        var audit = await AskAsync("audit");
        Assert.Equal(2, audit.ExitCode);
        Assert.True(audit.Errors.Contains("embedded store"), audit.Errors);
    }

    private async Task JoinAsync()
    {
        var (file, address) = ($"{_folder}/writer.alloy", $"127.0.0.1:{LoopbackPort.Pick()}");
        await File.WriteAllTextAsync(
            file, $"loki.write \"default\" {{\nendpoint {{\nurl = \"{_loki.PushUrl}\"\ntenant_id = \"shop\"\n}}\n}}");
        _writer = WeirProcess.RunAs(
            FleetNode.OrdinaryBuild, _folder, "cluster", "create", file, $"--storage.path={_folder}/writer",
            $"--cluster.listen-addr={address}", $"--cluster.advertise-addr={address}", "--cluster.node-name=writer",
            $"--cluster.actor-port={LoopbackPort.Pick()}", "--server.http.listen-addr=127.0.0.1:0");
        await _writer.SaidAsync("this node is a writer");
        await _writer.SaidAsync("weir1-"); // standard output can be read later than the log
        var token = _writer.Log.Split().First(word => word.StartsWith("weir1-", StringComparison.Ordinal));

        await RestartAsync("cluster", "join", token);
        await SeeDeliveryAsync();
        await Eventually.SeeAsync(
            "the note", () => AskAsync("status"), status => status.Output.Contains("destination.ignored_on_host"));
        await SeeGreenAsync();
        Assert.DoesNotContain("destination.tenant_ignored", _node!.Log);
        Assert.Contains("[destination.ignored_on_host]", _node.Log);

        var edited = Regex.Replace(await File.ReadAllTextAsync(_file[0]), @"endpoint \{[^}]*\}", "");
        await File.WriteAllTextAsync(_file[0], edited);
        Assert.DoesNotContain("dead-end", (await WeirCommand.RunAsync("validate", _file[0])).Errors);
        await RestartAsync();
        await SeeDeliveryAsync();
    }

    /// <summary>Runs the node with the flags of the Compose file, and with its own /var/log and no Docker.</summary>
    private async Task RestartAsync(params string[] command)
    {
        if (_node is not null)
        {
            Assert.Equal(0, await _node.StopAsync());
            await _node.DisposeAsync();
        }

        _node = WeirProcess.RunAs("unshare", _folder,
        [
            "--mount", "sh", "-ec", "mount --bind log /var/log; mount --bind run /var/run; exec \"$@\"", "sh",
            "env", "-u", "DOCKER_HOST", .. _variables, WeirProcess.Binary, .. command.DefaultIfEmpty("run"), .. _file,
            $"--storage.path={_folder}/node", $"--server.http.listen-addr={_address}", "--store.copy=7d",
        ]);
        await _node.AddressAsync();
    }

    /// <param name="number">Of a line that both logs must deliver; by default, the next one.</param>
    private async Task SeeDeliveryAsync(int? number = null)
    {
        var awaited = number ?? _written + 1;
        await _loki.WaitAsync(
            arrivals => Logs.All(log => arrivals.Any(arrival => arrival.Line == $"walk {log}-{awaited}")),
            Eventually.Patience, () => $"line {awaited} of both logs:\n{_node!.Log}");
        await SeeGreenAsync();
    }

    private Task SeeGreenAsync() =>
        Eventually.SeeAsync("a green status", () => AskAsync("status", "--check"), status => status.ExitCode == 0);

    private async Task<List<string>> SearchAsync() =>
        FindLines((await AskAsync("logs", "walk", "--limit", "5000")).Output);

    private Task<(int ExitCode, string Output, string Errors)> AskAsync(params string[] arguments) =>
        WeirCommand.RunAsync([.. arguments, "--addr", _address]);

    private static List<string> FindLines(string text) =>
        [.. Regex.Matches(text, @"walk (\S+-\d+)").Select(match => match.Groups[1].Value)];

    private List<string> ListLines(int first) =>
        [.. Enumerable.Range(first, _written - first + 1).SelectMany(number => Logs.Select(log => $"{log}-{number}"))];

    private async Task WriteAsync()
    {
        while (!_stopWriting.IsCancellationRequested)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(250));
            WriteLines();
        }
    }

    private void WriteLines()
    {
        var number = ++_written;
        foreach (var log in Logs) File.AppendAllText($"{_folder}/log/{log}", $"walk {log}-{number}\n");
    }
}
