using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Node.Tests.Application.Wiring;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>The arguments of the sources for logs and events of a cluster, from their text to the lines.</summary>
public sealed class LogArgumentTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Past = new(2020, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly ConfiguredGraph _graph = new();
    private FakeCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Put("api/v1/namespaces", """{"metadata": {"name": "shop", "labels": {"tier": "live"} } }""");
        _cluster.Put("api/v1/namespaces", """{"metadata": {"name": "ops"} }""");
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        _cluster.Write("web", Past, "past");
    }

    public async Task DisposeAsync()
    {
        await _graph.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Theory]
    [InlineData("selector { match_labels = {team = \"us\"} }", "ops/ours")]
    [InlineData("selector {\n match_expression {\n key = \"team\"\n operator = \"NotIn\"\n values = [\"us\"]\n}\n}",
        "shop/theirs")]
    [InlineData("namespace_selector { match_labels = {tier = \"live\"} }", "shop/theirs")]
    public async Task Selectors_choose_among_the_objects(string arguments, string chosen)
    {
        PutPodLogs("ops", "ours", "us");
        PutPodLogs("shop", "theirs", "them");

        await LoadAsync("loki.source.podlogs", arguments);
        await _graph.HealthAsync("loki.source.podlogs.s", "tailing 2 containers");

        Assert.Contains($"job={chosen}:web", Assert.Single(await _graph.EntriesAsync()), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pods_of_one_node_are_read_from_now_on_with_all_their_labels()
    {
        PutPodLogs("ops", "ours", "us");

        await _graph.LoadAsync($$"""
            loki.source.podlogs "s" {
              forward_to                 = [loki.process.p.receiver]
              preserve_discovered_labels = true
              tail_from_end              = true
              client { api_server = "{{_cluster.Client.ApiServer}}" }
              node_filter {
                enabled   = true
                node_name = "n1"
              }
            }
            loki.process "p" {
              forward_to = [OUT]
              stage.labels { values = {pod = "__meta_kubernetes_pod_name"} }
            }
            """);
        await _cluster.AskedAsync("container=web");
        _cluster.Write("web", TimeProvider.System.GetUtcNow().AddSeconds(1), "now");

        var entry = Assert.Single(await _graph.EntriesAsync());
        Assert.StartsWith("now ", entry, StringComparison.Ordinal);
        Assert.Contains("pod=p", entry, StringComparison.Ordinal);
        await _cluster.AskedAsync("fieldSelector=spec.nodeName%3Dn1");
    }

    [Fact]
    public async Task Clustered_containers_are_left_to_their_owners()
    {
        var sharing = new EverySecond();
        _graph.Makers["loki.source.kubernetes"] =
            host => new PodLogSource(host, new MemoryPositions(), Open, () => sharing);
        _cluster.Write("side", Past, "past");

        await LoadAsync("loki.source.kubernetes", $$"""
            targets = [{{Target("web")}}, {{Target("side")}}]
            clustering { enabled = true }
            """);

        await _graph.EntriesAsync();
        await _graph.MetricsAsync("weir_source_kubernetes_containers=1", "weir_source_kubernetes_entries_total=1");
        Assert.Equal(2, sharing.Asked);
    }

    [Fact]
    public async Task A_broken_log_is_opened_again_and_its_known_lines_are_counted()
    {
        await LoadAsync("loki.source.kubernetes", $"targets = [{Target("web")}]");
        await _graph.EntriesAsync();

        _cluster.Break();

        await _graph.MetricsAsync(
            "weir_source_kubernetes_reconnections_total=1", "weir_source_kubernetes_known_lines_total=1");
    }

    [Fact]
    public async Task What_the_cluster_sends_in_place_of_a_line_is_counted()
    {
        _cluster.Write("side", Past, "line\nunable to retrieve container logs");

        await LoadAsync("loki.source.kubernetes", $"targets = [{Target("side")}]");

        await _graph.MetricsAsync("weir_source_kubernetes_unreadable_lines_total=1");
    }

    [Fact]
    public async Task Events_of_the_namespaces_that_are_ours_become_JSON()
    {
        var sharing = new EverySecond();
        _graph.Makers["loki.source.kubernetes_events"] =
            host => new EventSource(host, new MemoryPositions(), Open, () => sharing);
        foreach (var space in (string[])["shop", "ops"])
        {
            _cluster.Put($"api/v1/namespaces/{space}/events", """
                {"metadata": {"name": "e"}, "involvedObject": {"name": "p"}, "message": "m",
                 "lastTimestamp": "2026-01-02T03:04:05Z"}
                """);
        }

        await LoadAsync("loki.source.kubernetes_events", """
            job_name   = "events"
            log_format = "json"
            namespaces = ["shop", "ops"]
            clustering { enabled = true }
            """);
        await _graph.UntilAsync("both owners are known", () => sharing.Asked == 2);

        var entry = Assert.Single(await _graph.EntriesAsync());
        Assert.Contains("\"msg\":\"m\"", entry, StringComparison.Ordinal);
        Assert.Contains("job=events", entry, StringComparison.Ordinal);
    }

    private static KubernetesApi Open(KubernetesClientOptions client) =>
        new(KubernetesServer.Of(client, _ => null), TimeProvider.System);

    private static string Target(string container) => "{__meta_kubernetes_namespace = \"shop\", "
        + "__meta_kubernetes_pod_name = \"p\", __meta_kubernetes_pod_uid = \"uid-p\", "
        + $"__meta_kubernetes_pod_container_name = \"{container}\"}}";

    private void PutPodLogs(string space, string name, string team) => _cluster.Put(PodLogsObject.Path, $$"""
        {
          "metadata": {"name": "{{name}}", "namespace": "{{space}}", "labels": {"team": "{{team}}"} },
          "spec": {"selector": {} }
        }
        """);

    private Task LoadAsync(string component, string arguments) => _graph.LoadAsync($$"""
        {{component}} "s" {
          forward_to = [OUT]
          client { api_server = "{{_cluster.Client.ApiServer}}" }
          {{arguments}}
        }
        """);

    /// <summary>Of the work that it is asked about, the first is ours and the second is not.</summary>
    private sealed class EverySecond : IWorkSharing
    {
        private readonly List<ulong> _work = [];

        public int Asked
        {
            get
            {
                lock (_work) return _work.Count;
            }
        }

        public bool IsOurs(string component, ulong work)
        {
            lock (_work)
            {
                if (!_work.Contains(work)) _work.Add(work);
                return _work.IndexOf(work) % 2 == 0;
            }
        }
    }
}
