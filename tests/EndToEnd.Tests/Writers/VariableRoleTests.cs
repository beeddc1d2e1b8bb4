using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.OperatingSystem;
using Weir.Support;
using static Weir.Node.OperatingSystem.WeirVariables;

namespace Weir.EndToEnd.Tests.Writers;

/// <summary>Sets Weir's variables on a real node of each role. Each must show its effect or be named as unused.
/// </summary>
public sealed partial class VariableRoleTests : IAsyncLifetime
{
    private const string Secret = "plum7kettle-plum7kettle";

    private readonly string _folder = Directory.CreateTempSubdirectory("weir-variables-").FullName;
    private readonly int _clusterPort = LoopbackPort.Pick();
    private readonly int _actorPort = LoopbackPort.Pick();
    private readonly List<WeirProcess> _processes = [];
    private LokiSink _loki = null!;

    public async Task InitializeAsync()
    {
        _loki = await LokiSink.StartAsync();
        await File.WriteAllTextAsync($"{_folder}/token", Secret);
        await File.WriteAllTextAsync(
            $"{_folder}/own.alloy", $$"""loki.write "default" { endpoint { url = "{{_loki.PushUrl}}" } }""");
    }

    public async Task DisposeAsync()
    {
        foreach (var process in _processes) await process.DisposeAsync();
        await _loki.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("built-in")]
    [InlineData("exported")]
    [InlineData("own")]
    public async Task A_standalone_node_uses_or_names_each_variable(string configuration)
    {
        using var receiver = new WebhookSink();
        _loki.Account = $"weir:{Secret}";
        var node = CreateNode("node", receiver);
        if (configuration == "exported") await ExportAsync(node);
        string[] command = configuration == "built-in" ? ["run"] : ["run", $"{configuration}.alloy", "--store.enabled"];
        // These would give the node another role.
        foreach (var name in new[] { ClusterToken, ClusterTokenFile, ClusterBroker })
            await AssertRejectedAsync(node, name, command);

        await Start(node, node.Variables, command).AddressAsync();

        await AssertNotifiesAsync(node, receiver);
        if (configuration == "built-in")
        {
            await _loki.WaitAsync(all => all.Any(line => line.Tenant == "shop"), Eventually.Patience, "a line");
            node.Effective.AddRange(LokiUrl, LokiUser, LokiPassword, LokiTenant);
        }

        await AssertOthersAreNamedAsync(node);
        var problems = JsonNode.Parse(await GetAsync(node, "overview"))!["problems"];
        Assert.Equal(configuration == "exported", $"{problems}".Contains(LokiUrl, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_writer_and_a_joined_host_use_or_name_each_variable()
    {
        using var receiver = new WebhookSink();
        var address = $"127.0.0.1:{_clusterPort}";
        await using var proxy = new ConnectProxy(address, () => ConnectAsync(_clusterPort));
        await WeirCommand.RunAsync("cluster", "prepare", $"{_folder}/tokens", $"--address={address}");
        var writer = CreateNode("writer-node", receiver);
        var host = CreateNode("host-node", receiver);
        await AssertRejectedAsync(writer, ClusterToken, "run", "own.alloy");
        await AssertRejectedAsync(host, ClusterTokenFile, "run", "own.alloy");
        writer.Variables[ClusterTokenFile] = $"{_folder}/tokens/writers/token";
        await AssertRejectedAsync(writer, ClusterDatabase, "run", "own.alloy");
        writer.Variables[ClusterBroker] = host.Variables[ClusterBroker] = $"amqp://127.0.0.1:{LoopbackPort.Pick()}";
        host.Variables[ClusterToken] = (await File.ReadAllTextAsync($"{_folder}/tokens/hosts/token")).Trim();
        foreach (var name in new[] { ClusterProxyUrl, ClusterManaged, ClusterAttribute })
            await AssertRejectedAsync(host, name, "run", "own.alloy");
        host.Variables[ClusterManaged] = "true";
        host.Variables[ClusterAttribute] = "role=frontend";
        host.Variables[ClusterProxyUrl] = $"http://weir:{ConnectProxy.Password}@127.0.0.1:{proxy.Port}";

        await Start(writer, writer.Variables, "run", "own.alloy").AddressAsync();
        await Start(host, host.Variables, "run", "own.alloy").AddressAsync();

        await SeeAsync(writer, "nodes", "writer-node", "host-node");
        await SeeAsync(writer, "cluster", $"127.0.0.1:{_actorPort}");
        await SeeAsync(writer, "config", "host-node");
        writer.Effective.AddRange(
            ClusterTokenFile, NodeName, ClusterListenAddress, ClusterAdvertiseAddress, ClusterActorPort);
        host.Effective.AddRange(ClusterToken, NodeName);
        await AssertNotifiesAsync(writer, receiver);
        await AssertOthersAreNamedAsync(writer);
        await AssertOthersAreNamedAsync(host);
    }

    private static async Task<Stream> ConnectAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static async Task<string> GetAsync(TrialNode node, string route)
    {
        using var client = new HttpClient { DefaultRequestHeaders = { Authorization = new("Bearer", Secret) } };
        using var response = await client.GetAsync($"http://{node.Address}/api/v1/{route}");
        return await response.Content.ReadAsStringAsync();
    }

    private static Task<string> SeeAsync(TrialNode node, string route, params string[] texts) =>
        Eventually.SeeAsync(string.Join(", ", texts), () => GetAsync(node, route), body => texts.All(body.Contains));

    private static async Task AssertOthersAreNamedAsync(TrialNode node)
    {
        using var client = new HttpClient();
        using var anonymous = await client.GetAsync($"http://{node.Address}/api/v1/components");
        Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
        var unused = All.Where(variable => variable.Scope != VariableScope.Elsewhere)
            .Select(variable => variable.Name).Except([Token, .. node.Effective]).Order().ToList();

        var components = await SeeAsync(node, "components", "environment.");

        Assert.Equal(unused, Named().Matches(components).Select(name => name.Value).Distinct().Order());
        foreach (var name in unused) await node.Process.SaidAsync($"{name} ");
        Assert.DoesNotContain(Secret, components + node.Process.Log, StringComparison.Ordinal);
    }

    private async Task AssertNotifiesAsync(TrialNode node, WebhookSink receiver)
    {
        await SeeAsync(node, "alerts/rules", "NewError");
        await WeirCommand.RunAsync("alerts", "test", $"--addr={node.Address}", $"--token-file={_folder}/token");
        Assert.Contains(receiver.Calls, call => call.Has("commonLabels") && call.Has("https://weir.example.com"));
        node.Effective.AddRange(NotifyUrl, NotifyType, NotifyOn, ExternalUrl);
    }

    /// <summary>An invalid value ends the start, so the node does not ignore the variable.</summary>
    private async Task AssertRejectedAsync(TrialNode node, string name, params string[] command)
    {
        node.Variables[name] = name == ClusterTokenFile ? $"{_folder}/token" : "invalid://:";
        await Start(node, node.Variables, command).ExitedAsync();
        node.Variables.Remove(name);
        node.Effective.Add(name);
    }

    private async Task ExportAsync(TrialNode node)
    {
        await Start(node, [], "run").AddressAsync();
        var export = await WeirCommand.RunAsync("config", "export", $"--addr={node.Address}");
        await File.WriteAllTextAsync($"{_folder}/exported.alloy", export.Output);
        await node.Process.StopAsync();
    }

    private WeirProcess Start(TrialNode node, Dictionary<string, string> variables, params string[] command)
    {
        node.Process = WeirProcess.RunAs("env", _folder,
        [
            $"DOCKER_HOST=unix://{_folder}/no.sock", .. variables.Select(pair => $"{pair.Key}={pair.Value}"),
            node.Name == "writer-node" ? FleetNode.OrdinaryBuild : WeirProcess.Binary, .. command,
            $"--storage.path={node.Name}", $"--server.http.listen-addr={node.Address}",
        ]);
        _processes.Add(node.Process);
        return node.Process;
    }

    private TrialNode CreateNode(string name, WebhookSink receiver) => new(name, new Dictionary<string, string>
    {
        [LokiUrl] = $"{_loki.PushUrl}",
        [LokiUser] = "weir",
        [LokiPassword] = Secret,
        [LokiTenant] = "shop",
        [NotifyUrl] = receiver.Url,
        [NotifyType] = "webhook",
        [NotifyOn] = "errors",
        [ExternalUrl] = "https://weir.example.com",
        [Token] = Secret,
        [NodeName] = name,
        [ClusterProxyUrl] = $"http://weir:{Secret}@127.0.0.1:{LoopbackPort.Pick()}",
        [ClusterManaged] = "false",
        [ClusterAttribute] = "role=frontend",
        [ClusterListenAddress] = $"127.0.0.1:{_clusterPort}",
        [ClusterAdvertiseAddress] = $"127.0.0.1:{_clusterPort}",
        [ClusterActorPort] = $"{_actorPort}",
        [ClusterDatabase] = $"postgres://weir:{Secret}@127.0.0.1:{LoopbackPort.Pick()}/weir",
        [ClusterShards] = "3",
        [ClusterRoles] = "agent,writer",
        [ClusterName] = "shop",
        [ClusterUsername] = "weir",
        [ClusterPassword] = Secret,
        [ClusterPasswordFile] = $"{_folder}/token",
    });

    [GeneratedRegex(@"(?<=environment\.)WEIR_\w+")]
    private static partial Regex Named();

    private sealed record TrialNode(string Name, Dictionary<string, string> Variables)
    {
        public string Address { get; } = $"127.0.0.1:{LoopbackPort.Pick()}";

        /// <summary>The variables whose effect the test has seen.</summary>
        public List<string> Effective { get; } = [];

        public WeirProcess Process { get; set; } = null!;
    }
}
