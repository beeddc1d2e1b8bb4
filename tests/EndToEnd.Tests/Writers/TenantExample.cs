using System.Diagnostics;
using System.Text.Json;
using Weir.EndToEnd.Tests.Prometheus;
using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Runs the files of <c>deploy/compose/tenants</c> as processes on loopback, with other paths and ports.
/// <c>WEIR_LOKI</c> names a Loki binary; without it, Weir's embedded store stands in.</summary>
internal sealed class TenantExample : IAsyncDisposable
{
    private static readonly string[] NginxBuffers = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];

    private readonly HttpClient _http = new();
    private readonly List<Process> _servers = [];
    private readonly List<IAsyncDisposable> _started = [];
    private readonly Dictionary<string, string> _lokis = [];

    public string Folder { get; } = Directory.CreateTempSubdirectory("weir-tenants-").FullName;

    public PrometheusServer Prometheus { get; private set; } = null!;

    public List<WeirProcess> Writers { get; } = [];

    public List<WeirProcess> Hosts { get; } = [];

    /// <summary>The gateway's log, split into status, method, user, tenant and path.</summary>
    public string[][] Requests => [.. File.ReadLines($"{Folder}/access.log").Select(line => line.Split(' '))];

    /// <summary>The generated passwords, by tenant.</summary>
    public Dictionary<string, string> Passwords { get; } = [];

    /// <summary>A copy of the example, in which <c>init.sh</c> has run.</summary>
    private string Source => $"{Folder}/compose/tenants";

    public async Task StartAsync()
    {
        await InitializeAsync();
        foreach (var region in new[] { "eu", "us" }) _lokis[region] = await StartLokiAsync(region);
        _started.Add(Prometheus = await PrometheusServer.StartAsync());
        var gateway = await StartGatewayAsync();
        foreach (var file in Directory.EnumerateFiles($"{Source}/writer", "*", SearchOption.AllDirectories))
        {
            var name = Path.GetRelativePath(Source, file);
            Copy(name, name, ("/etc/weir", $"{Folder}/writer"), ("gateway:8080", gateway));
        }

        string[] addresses = [PickAddress(), PickAddress()];
        var prepared = await WeirCommand.RunAsync(
            "cluster", "prepare", $"{Folder}/tokens", "--address", addresses[0], "--address", addresses[1]);
        Assert.True(prepared.ExitCode == 0, prepared.Errors);
        foreach (var (i, address) in addresses.Index())
        {
            Writers.Add(StartNode(
                $"writer-{i}", $"{Folder}/writer/config.alloy", "writers", $"--cluster.listen-addr={address}",
                $"--cluster.advertise-addr={address}", $"--cluster.actor-port={LoopbackPort.Pick()}"));
            await Eventually.SeeAsync("the writers", () => Writers[0].MetricAsync("weir_fleet_members"), n => n > i);
        }

        for (var i = 0; i < 2; i++)
        {
            var logs = Directory.CreateDirectory($"{Folder}/logs-{i}").FullName;
            var configuration = Copy(
                "host.alloy", $"host-{i}.alloy", ("/var/log/apps", logs), ("constants.hostname", $"\"host-{i}\""));
            Hosts.Add(StartNode($"host-{i}", configuration, "hosts"));
        }
    }

    /// <summary>Replaces a file by a rename.</summary>
    public void Edit(string name, Func<string, string> change)
    {
        File.WriteAllText($"{Folder}/edited", change(File.ReadAllText($"{Folder}/{name}")));
        File.Move($"{Folder}/edited", $"{Folder}/{name}", overwrite: true);
    }

    /// <summary>All lines that a Loki has for a tenant, sorted. It bypasses the gateway.</summary>
    public async Task<string[]> ReadLinesAsync(string region, string tenant)
    {
        const long Hour = 3_600_000_000_000;
        var now = TimeProvider.System.GetUtcNow().ToUnixTimeSeconds() * 1_000_000_000;
        using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{_lokis[region]}/loki/api/v1/query_range"
            + $"?query={{job=\"apps\"}}&limit=5000&direction=forward&start={now - Hour}&end={now + Hour}");
        request.Headers.Add("X-Scope-OrgID", tenant);
        using var answer = await _http.SendAsync(request);
        using var json = JsonDocument.Parse(await answer.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
        return
        [
            .. json.RootElement.GetProperty("data").GetProperty("result").EnumerateArray()
                .SelectMany(stream => stream.GetProperty("values").EnumerateArray())
                .Select(entry => entry[1].GetString()!).Order(),
        ];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in Enumerable.Reverse(_started)) await part.DisposeAsync();
        foreach (var server in _servers)
        {
            server.Kill();
            await server.WaitForExitAsync();
            server.Dispose();
        }

        _http.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task InitializeAsync()
    {
        const string Script = "cp -r \"$0/deploy/compose\" \"$1\" && \"$1/compose/tenants/init.sh\"";
        using var shell = Process.Start("sh", ["-c", Script, Repository.Root, Folder]);
        await shell.WaitForExitAsync();
        Assert.Equal(0, shell.ExitCode);
        foreach (var file in Directory.GetFiles($"{Source}/writer/passwords"))
            Passwords[Path.GetFileName(file)] = await File.ReadAllTextAsync(file);
    }

    private static string PickAddress() => $"127.0.0.1:{LoopbackPort.Pick()}";

    private WeirProcess StartNode(string name, string configuration, string role, params string[] flags)
    {
        var node = WeirProcess.RunAs(
            role == "writers" ? FleetNode.OrdinaryBuild : WeirProcess.Binary, Folder,
            [
                "run", configuration, $"--storage.path={Folder}/{name}", "--server.http.listen-addr=127.0.0.1:0",
                $"--cluster.node-name={name}", $"--cluster.token-file={Folder}/tokens/{role}/token", .. flags,
            ]);
        _started.Add(node);
        return node;
    }

    private async Task<string> StartLokiAsync(string region)
    {
        if (Environment.GetEnvironmentVariable("WEIR_LOKI") is not { Length: > 0 } binary)
        {
            await File.WriteAllTextAsync($"{Folder}/{region}.alloy", "");
            var store = WeirProcess.Start($"{Folder}/{region}.alloy", $"{Folder}/{region}", "--store.enabled", "true");
            _started.Add(store);
            return (await store.AddressAsync()).Authority;
        }

        var port = LoopbackPort.Pick();
        var configuration = Copy(
            "loki.yaml", $"{region}.yaml", ("0.0.0.0", "127.0.0.1"), (" 3100", $" {port}"),
            (" 9095", $" {LoopbackPort.Pick()}"), (" /loki", $" {Folder}/{region}"));
        _servers.Add(Process.Start(binary, [$"-config.file={configuration}"]));
        await AwaitStatusAsync($"http://127.0.0.1:{port}/ready", 200);
        return $"127.0.0.1:{port}";
    }

    private async Task<string> StartGatewayAsync()
    {
        var address = PickAddress();
        var buffers = string.Concat(NginxBuffers.Select(kind => $"{kind}_temp_path {Folder}/{kind};"));
        Copy("gateway/htpasswd", "htpasswd");
        var configuration = Copy(
            "gateway/nginx.conf", "nginx.conf", ("listen 8080", $"listen {address}"), ("/run/", $"{Folder}/"),
            ("/etc/gateway", Folder), ("/dev/stdout", $"{Folder}/access.log"), ("http {", $"http {{ {buffers}"),
            ("loki-eu:3100", _lokis["eu"]), ("loki-us:3100", _lokis["us"]),
            ("prometheus:9090", Prometheus.Address.Authority));
        _servers.Add(Process.Start("/usr/sbin/nginx", ["-c", configuration, "-g", "master_process off;"]));
        await AwaitStatusAsync($"http://{address}/", 401);
        return address;
    }

    private Task<int> AwaitStatusAsync(string url, int expected) => Eventually.SeeAsync(url, async () =>
    {
        try
        {
            using var answer = await _http.GetAsync(url);
            return (int)answer.StatusCode;
        }
        catch (HttpRequestException)
        {
            return 0;
        }
    }, status => status == expected);

    private string Copy(string name, string target, params (string Old, string New)[] changes)
    {
        var path = Path.Combine(Folder, target);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, changes.Aggregate(
            File.ReadAllText(Path.Combine(Source, name)), (text, change) => text.Replace(change.Old, change.New)));
        return path;
    }
}
