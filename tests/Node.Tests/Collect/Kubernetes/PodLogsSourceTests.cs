using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Logs of the containers that <c>PodLogs</c> objects select.</summary>
public sealed class PodLogsSourceTests : IAsyncLifetime
{
    private const string Wanted = PodLogsObject.Path;
    private const string Namespaces = "api/v1/namespaces";

    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly CollectingReceiver _receiver = new();
    private readonly RecordingHost _host = new("loki.source.podlogs.t");
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private FakeCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Put(Namespaces, """{"metadata": {"name": "shop", "labels": {"tier": "live"} } }""");
        _cluster.Put(Namespaces, """{"metadata": {"name": "ops"} }""");
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        _cluster.Write("web", Start, "from web");
        _cluster.Write("side", Start, "from side");
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _cluster.DisposeAsync();
        _stop.Dispose();
    }

    [Fact]
    public async Task Containers_of_selected_pods_are_read_with_the_labels_of_the_rules()
    {
        _cluster.Put(Wanted, PodLogs("pay", """
            "selector": {"matchLabels": {"app.kubernetes.io/name": "pay"} },
            "namespaceSelector": {"matchExpressions": [{"key": "tier", "operator": "In", "values": ["live"]}]},
            "relabelings": [
              {"sourceLabels": ["__meta_kubernetes_pod_container_name"], "regex": "side", "action": "drop"},
              {"sourceLabels": ["__meta_kubernetes_namespace_label_tier", "__meta_kubernetes_podlogs_name"],
               "separator": "/", "targetLabel": "from"}
            ]
            """));
        _cluster.Put(Wanted, PodLogs("others", """ "selector": {"matchLabels": {"app": "none"} } """));
        await StartAsync();
        await _receiver.LinesAsync(1);
        await _host.ReportedAsync(HealthState.Healthy, "tailing 1 containers");

        var entry = Assert.Single(_receiver.Entries);
        Assert.Equal("from web", entry.Line);
        Assert.Equal("""{from="live/pay", instance="shop/p:web", job="ops/pay:web"}""", entry.Stream);
    }

    [Fact]
    public async Task Objects_and_pods_that_come_and_go_are_followed()
    {
        await StartAsync();
        await _host.ReportedAsync(HealthState.Healthy, "tailing 0 containers");

        _cluster.Put(Wanted, PodLogs("all", """ "selector": {} """));
        await _receiver.LinesAsync(2);
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("q"));
        await _receiver.LinesAsync(4);
        await _host.ReportedAsync(HealthState.Healthy, "tailing 4 containers");
        _cluster.Delete(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("q"));
        await _host.ReportedLastAsync("tailing 2 containers");
        _cluster.Delete(Wanted, PodLogs("all", """ "selector": {} """));
        await _host.ReportedLastAsync("tailing 0 containers");

        Assert.Equal(
            ["shop/p:side", "shop/p:web", "shop/q:side", "shop/q:web"],
            _receiver.Entries.Select(entry => entry.Stream.Split('"')[1]).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(""" "pipelineStages": [{"json": {} }] """, "stages are not supported")]
    [InlineData(""" "pipeline": {"stages": [{"json": {} }]} """, "stages are not supported")]
    [InlineData(""" "relabelings": [{"action": "explode"}] """, "\"explode\" is not a relabel action")]
    [InlineData(""" "relabelings": [{"targetLabel": "a", "regex": "("}] """, "missing closing )")]
    [Provokes("kubernetes.podlogs_invalid")]
    public async Task An_object_that_cannot_be_used_is_named_and_stops_no_other(string spec, string problem)
    {
        _cluster.Put(Wanted, PodLogs("bad", spec));
        _cluster.Put(Wanted, PodLogs("good", """ "selector": {} """));
        await StartAsync();
        await _receiver.LinesAsync(2);

        var error = (await _host.ReportedAsync("kubernetes.podlogs_invalid"))["error"];
        Assert.Contains("ops/bad", error);
        Assert.Contains(problem, error);
        Assert.All(_receiver.Entries, entry => Assert.Contains("job=\"ops/good:", entry.Stream));
    }

    [Fact]
    public async Task The_arguments_select_objects_namespaces_and_a_node()
    {
        _cluster.Put(Wanted, PodLogs("ours", """ "selector": {} """, """{"team": "us"}"""));
        _cluster.Put(Wanted, PodLogs("theirs", """ "selector": {} """, """{"team": "them"}"""));
        _cluster.Put(Wanted, PodLogs("far", """ "selector": {} """, """{"team": "us"}""", "shop"));
        await StartAsync(options => options with
        {
            Selector = new LabelSelectorOptions { Labels = new Dictionary<string, string> { ["team"] = "us" } },
            NamespaceSelector = new LabelSelectorOptions
            {
                Expressions = [new MatchExpressionOptions { Key = "tier", Operator = "DoesNotExist" }],
            },
            NodeFilter = new NodeFilterOptions { Enabled = true, NodeName = "n1" },
        });
        await _receiver.LinesAsync(2);

        Assert.All(_receiver.Entries, entry => Assert.Contains("job=\"ops/ours:", entry.Stream));
        Assert.Contains(_cluster.Asked, one => one.StartsWith(KubernetesTargetsTests.Pods, StringComparison.Ordinal)
            && one.Contains("fieldSelector=spec.nodeName%3Dn1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_cluster_that_refuses_is_named()
    {
        _cluster.Refusal = "podlogs is forbidden";
        await StartAsync();

        Assert.Contains(_cluster.Refusal, (await _host.ReportedAsync("kubernetes.forbidden"))["error"]);
    }

    private static string PodLogs(string name, string spec, string labels = "{}", string space = "ops") =>
        $$"""
        {
          "metadata": {"name": "{{name}}", "namespace": "{{space}}", "labels": {{labels}} },
          "spec": { {{spec}} }
        }
        """;

    private async Task StartAsync(Func<PodLogsOptions, PodLogsOptions>? change = null)
    {
        var source = new PodLogsSource(_host, new MemoryPositions(), client => new KubernetesApi(
            KubernetesServer.Of(client, _ => null), TimeProvider.System), () => null);
        var options = new PodLogsOptions { ForwardTo = [_receiver], Client = _cluster.Client };
        await source.ApplyAsync((object)(change?.Invoke(options) ?? options), default);
        _running = source.RunAsync(_stop.Token);
    }
}
