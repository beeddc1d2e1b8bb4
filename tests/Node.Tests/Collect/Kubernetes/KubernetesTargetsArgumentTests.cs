using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Node.Tests.Collect.Metrics.Exporters.Unix;
using Weir.Node.Tests.Operate.Configuration;
using Weir.Node.Tests.OperatingSystem.Http.Clients;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>From the text of <c>discovery.kubernetes</c> to what the cluster is asked, and to the targets.</summary>
public sealed class KubernetesTargetsArgumentTests : IAsyncLifetime
{
    private readonly RecordingHost _host = new("discovery.kubernetes.t");
    private readonly HostTree _account = new HostTree().With("namespace", "own");
    private FakeCluster _cluster = null!;

    private string Server => $"api_server = \"{_cluster.Client.ApiServer}\"";

    public async Task InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _account.Dispose();
    }

    [Theory]
    [InlineData("namespaces { names = [`shop`] }", "api/v1/namespaces/shop/pods?limit=500")]
    [InlineData("namespaces { own_namespace = true }", "api/v1/namespaces/own/pods?limit=500")]
    [InlineData("selectors {\nrole = `pod`\nlabel = `a`\n}", "api/v1/pods?limit=500&labelSelector=a")]
    [InlineData("selectors {\nrole = `pod`\nfield = `b=c`\n}", "api/v1/pods?limit=500&fieldSelector=b%3Dc")]
    [InlineData(
        "selectors {\nrole = `pod`\nfield = `b=c`\n}\nselectors {\nrole = `pod`\nlabel = `last`\n}",
        "api/v1/pods?limit=500&labelSelector=last")]
    public async Task Namespaces_and_selectors_say_what_is_listed(string blocks, string expected)
    {
        await using var running = await StartAsync($"{Server}\n{blocks}");

        await _cluster.AskedAsync("pods");

        Assert.Equal(expected, _cluster.Asked.First(asked => asked.Contains("pods", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("attach_metadata { node = true }", "__meta_kubernetes_node_label_zone")]
    [InlineData("attach_metadata { namespace = true }", "__meta_kubernetes_namespace_label_zone")]
    public async Task Labels_of_the_node_and_of_the_namespace_are_attached(string block, string label)
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        _cluster.Put("api/v1/nodes", """{"metadata":{"name":"n1","labels":{"zone":"a"}}}""");
        _cluster.Put("api/v1/namespaces", """{"metadata":{"name":"shop","labels":{"zone":"a"}}}""");
        await using var running = await StartAsync($"{Server}\n{block}");

        Assert.Equal("a", (await TargetsAsync())[0].GetValueOrDefault(label));
    }

    [Fact]
    public async Task Pods_of_nodes_that_are_not_selected_are_no_targets()
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("here"));
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("there").Replace("n1", "n2"));
        _cluster.Put("api/v1/nodes", """{"metadata":{"name":"n1","labels":{"zone":"a"}}}""");
        await using var running = await StartAsync($$"""
            {{Server}}
            attach_metadata { node = true }
            selectors {
              role  = "node"
              label = "zone"
            }
            """);

        Assert.All(await TargetsAsync(), target => Assert.Equal("here", target["__meta_kubernetes_pod_name"]));
        Assert.Contains("api/v1/nodes?limit=500&labelSelector=zone", _cluster.Asked);
    }

    [Fact]
    public async Task A_kubeconfig_says_where_the_cluster_is()
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        _account.With("config", $$"""
            current-context: a
            contexts: [ { name: a, context: { cluster: c, user: u } } ]
            clusters: [ { name: c, cluster: { server: "{{_cluster.Client.ApiServer}}" } } ]
            users: [ { name: u, user: { token: t } } ]
            """);
        await using var running = await StartAsync($"kubeconfig_file = \"{_account.Root}/config\"");

        Assert.Equal("10.0.0.1:80", (await TargetsAsync())[0]["__address__"]);
    }

    [Fact]
    public async Task The_API_server_gets_the_credentials_and_headers()
    {
        await using var server = await LoopbackServer.StartAsync();
        await using var running = await StartAsync($$"""
            api_server   = "http://127.0.0.1:{{server.Port}}"
            bearer_token = "t0ken"
            http_headers = { "X-Team" = ["a"] }
            """);

        await _host.ReportedAsync(HealthState.Unhealthy, "");

        var headers = server.Seen.First().Headers;
        Assert.Equal("Bearer t0ken a", $"{headers.Authorization} {headers["X-Team"]}");
    }

    private async Task<IReadOnlyList<IReadOnlyDictionary<string, string>>> TargetsAsync() =>
        (await _host.ExportedAsync<DiscoveredTargets>("targets", found => found.Targets.Count > 0)).Targets;

    private Task<RunningComponent> StartAsync(string arguments) => RunningComponent.StartAsync(
        new KubernetesTargets(_host, new MemoryPositions(), client => new KubernetesApi(
            KubernetesServer.Of(client, _ => null, _account.Root), TimeProvider.System)),
        ComponentText.Read<KubernetesTargetsOptions>(
            $"discovery.kubernetes \"t\" {{\nrole = \"pod\"\n{arguments}\n}}"));
}
