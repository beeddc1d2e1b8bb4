using System.Net;
using System.Text.Json.Nodes;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Attributes;
using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Protocol.Otlp;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Telemetry;
using Weir.Support;
using Weir.Support.Otlp;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>What is added to telemetry of pods.</summary>
[Trait("Kind", "Slow")]
public sealed class KubernetesAttributesTests : IAsyncLifetime
{
    private const string Pods = KubernetesTargetsTests.Pods;

    private readonly RecordingHost _host = new("otelcol.processor.k8sattributes.t");
    private readonly CollectingTelemetry _receiver = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _running = [];
    private FakeCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        foreach (var running in _running) await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _cluster.DisposeAsync();
        _stop.Dispose();
    }

    [Theory]
    [InlineData(OtlpSignal.Logs)]
    [InlineData(OtlpSignal.Metrics)]
    [InlineData(OtlpSignal.Traces)]
    public async Task The_pod_is_found_by_the_address_of_the_connection(OtlpSignal signal)
    {
        _cluster.Put(Pods, Pod("pay-1-a", "10.0.0.1"));
        var processor = await StartAsync(new KubernetesAttributesOptions(), pods: 1);

        await SendAsync(processor, signal, "10.0.0.1");
        await SendAsync(processor, signal, "10.0.0.2");

        Assert.Equal(
            [
                "container.image.name=reg:5000/pay", "container.image.tag=1.2", "k8s.deployment.name=pay",
                "k8s.namespace.name=shop", "k8s.node.name=n1", "k8s.pod.name=pay-1-a",
                "k8s.pod.start_time=2026-01-02T03:04:05Z", "k8s.pod.uid=uid-pay-1-a",
            ],
            AttributesOf(0));
        Assert.Empty(AttributesOf(1));
    }

    [Fact]
    public async Task The_first_rule_that_finds_a_pod_counts_and_all_its_sources_must_fit()
    {
        _cluster.Put(Pods, Pod("a", "10.0.0.1"));
        _cluster.Put(Pods, Pod("b", "10.0.0.2"));
        var processor = await StartAsync(Load("""
            extract { metadata = ["k8s.node.name", "k8s.pod.uid"] }
            pod_association { source { from = "resource_attribute"; name = "k8s.pod.ip" } }
            pod_association {
              source { from = "resource_attribute"; name = "k8s.pod.name" }
              source { from = "resource_attribute"; name = "k8s.namespace.name" }
            }
            pod_association { source { from = "resource_attribute"; name = "container.id" } }
            pod_association { source { from = "connection" } }
            """), pods: 2);

        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1", ("k8s.pod.ip", "10.0.0.2"));
        await SendAsync(
            processor, OtlpSignal.Logs, "10.0.0.1", ("k8s.pod.name", "b"), ("k8s.namespace.name", "shop"));
        await SendAsync(
            processor, OtlpSignal.Logs, "10.0.0.1", ("k8s.pod.name", "b"), ("k8s.namespace.name", "other"));
        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1", ("container.id", "id-b"));

        Assert.Equal(
            ["uid-b", "uid-b", "uid-a", "uid-b"],
            Enumerable.Range(0, 4).Select(request => ValueOf(request, "k8s.pod.uid")));
    }

    [Fact]
    public async Task What_a_resource_says_itself_stays()
    {
        _cluster.Put(Pods, Pod("a", "10.0.0.1"));
        var processor = await StartAsync(new KubernetesAttributesOptions
        {
            Extract = new ExtractOptions { Metadata = ["service.name", "k8s.pod.name"] },
        }, pods: 1);

        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1", ("service.name", "own"), ("k8s.pod.name", ""));

        Assert.Equal(["k8s.pod.name=a", "service.name=own"], AttributesOf(0));
    }

    [Fact]
    public async Task Labels_and_annotations_of_pods_and_of_what_they_belong_to_are_added()
    {
        _cluster.Put(Pods, Pod("a", "10.0.0.1"));
        _cluster.Put("api/v1/namespaces", """
            {"metadata":{"name":"shop","uid":"u1","labels":{"team":"red"}}}
            """);
        _cluster.Put("api/v1/namespaces", """{"metadata":{"name":"kube-system","uid":"cluster-1"}}""");
        _cluster.Put("apis/apps/v1/deployments", """
            {"metadata":{"name":"pay","namespace":"shop","annotations":{"owner":"ann"}}}
            """);
        _cluster.Put("apis/apps/v1/replicasets", """
            {"metadata":{"name":"pay-1","namespace":"shop",
            "ownerReferences":[{"kind":"Deployment","name":"pay","uid":"d1","controller":true}]}}
            """);
        var processor = await StartAsync(Load("""
            extract {
              metadata = ["k8s.cluster.uid", "k8s.deployment.uid"]
              otel_annotations = true
              label { key_regex = "app.kubernetes.io/(.*)"; tag_name = "app.$1" }
              label { key = "team"; from = "namespace" }
              annotation { key = "owner"; from = "deployment" }
            }
            """), pods: 1);

        await SendAsync(processor, OtlpSignal.Traces, "10.0.0.1");

        Assert.Equal(
            [
                "app.version=3", "k8s.cluster.uid=cluster-1", "k8s.deployment.annotation.owner=ann",
                "k8s.deployment.uid=d1", "k8s.namespace.labels.team=red", "service.name=till",
            ],
            AttributesOf(0));
    }

    [Fact]
    public async Task A_container_is_known_by_its_name_or_id_where_a_pod_has_several()
    {
        var pod = JsonNode.Parse(Pod("a", "10.0.0.1"))!;
        pod["spec"]!["containers"]!.AsArray().Add(JsonNode.Parse("""{"name":"side","image":"side@sha256:12"}"""));
        _cluster.Put(Pods, pod.ToJsonString());
        var processor = await StartAsync(new KubernetesAttributesOptions
        {
            Extract = new ExtractOptions { Metadata = ["container.image.name", "service.instance.id"] },
        }, pods: 1);

        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1");
        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1", ("k8s.container.name", "side"));
        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1", ("container.id", "id-a"));

        Assert.Equal(
            [null, "side", "reg:5000/pay"],
            Enumerable.Range(0, 3).Select(request => ValueOf(request, "container.image.name")));
        Assert.Equal("shop.a.side", ValueOf(1, "service.instance.id"));
    }

    [Fact]
    public async Task A_deleted_pod_is_remembered_and_a_new_one_takes_over_its_address()
    {
        _cluster.Put(Pods, Pod("a", "10.0.0.1"));
        var processor = await StartAsync(new KubernetesAttributesOptions(), pods: 1);

        _cluster.Delete(Pods, Pod("a", "10.0.0.1"));
        _cluster.Put(Pods, Pod("b", "10.0.0.2"));
        await _host.ReportedAsync(HealthState.Healthy, "watching 2 pods");
        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1");
        _cluster.Put(Pods, Pod("c", "10.0.0.1"));
        await _host.ReportedAsync(HealthState.Healthy, "watching 3 pods");
        await SendAsync(processor, OtlpSignal.Logs, "10.0.0.1");

        Assert.Equal("a", ValueOf(0, "k8s.pod.name"));
        Assert.Equal("c", ValueOf(1, "k8s.pod.name"));
    }

    [Fact]
    public async Task Pods_that_are_excluded_or_share_the_address_of_their_host_are_not_found()
    {
        _cluster.Put(Pods, Pod("jaeger-agent-1", "10.0.0.1"));
        _cluster.Put(Pods, Pod("a", "10.0.0.2").Replace("\"nodeName\"", "\"hostNetwork\": true, \"nodeName\""));
        _cluster.Put(Pods, Pod("b", "10.0.0.3").Replace(
            "\"annotations\": {", "\"annotations\": {\"opentelemetry.io/k8s-processor/ignore\": \"true\","));
        var processor = await StartAsync(new KubernetesAttributesOptions(), pods: 1);

        for (var i = 1; i <= 3; i++) await SendAsync(processor, OtlpSignal.Logs, $"10.0.0.{i}");

        Assert.All(Enumerable.Range(0, 3), request => Assert.Empty(AttributesOf(request)));
    }

    [Fact]
    public async Task Only_the_pods_of_the_filter_are_asked_for_and_watched()
    {
        await StartAsync(Load("""
            filter {
              node = "n1"
              namespace = "shop"
              field { key = "status.phase"; value = "Failed"; op = "not-equals" }
              label { key = "app"; op = "exists" }
            }
            """), pods: 0);

        Assert.All(_cluster.Asked, one => Assert.StartsWith("api/v1/namespaces/shop/pods?", one));
        Assert.All(_cluster.Asked, one => Assert.EndsWith(
            "&labelSelector=app&fieldSelector=status.phase%21%3DFailed%2Cspec.nodeName%3Dn1", one));
        Assert.Single(_cluster.Asked, one => one.Contains("watch=true", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Passthrough_adds_the_address_alone_and_asks_no_cluster()
    {
        var processor = await StartAsync(Load("passthrough = true"), pods: null);

        await SendAsync(processor, OtlpSignal.Metrics, "10.0.0.1");
        await SendAsync(processor, OtlpSignal.Metrics, "10.0.0.1", ("k8s.pod.ip", "10.0.0.9"));

        Assert.Equal(["k8s.pod.ip=10.0.0.1"], AttributesOf(0));
        Assert.Equal(["k8s.pod.ip=10.0.0.9"], AttributesOf(1));
        Assert.Empty(_cluster.Asked);
    }

    [Fact]
    public async Task Telemetry_waits_for_the_pods_where_that_is_wanted_and_no_longer_than_allowed()
    {
        _cluster.Put(Pods, Pod("a", "10.0.0.1"));
        _cluster.Refusal = "pods is forbidden";
        var options = Load("wait_for_metadata = true; wait_for_metadata_timeout = '1m'");
        var processor = await StartAsync(options, pods: null);
        await _host.ReportedAsync("kubernetes.forbidden");
        var impatient = await StartAsync(options with { MetadataTimeout = TimeSpan.FromMilliseconds(1) }, pods: null);

        var waiting = SendAsync(processor, OtlpSignal.Logs, "10.0.0.1");
        await SendAsync(impatient, OtlpSignal.Logs, "10.0.0.1");
        _cluster.Refusal = "";
        await waiting;

        Assert.Empty(AttributesOf(0));
        Assert.Equal("a", ValueOf(1, "k8s.pod.name"));
    }

    [Fact]
    public async Task The_wait_for_the_pods_ends_with_its_timeout()
    {
        var time = new ManualTime();
        var processor = new KubernetesAttributes(
            new RecordingHost("otelcol.processor.k8sattributes.t", time), _ => throw new InvalidOperationException());
        var options = Load("wait_for_metadata = true; wait_for_metadata_timeout = '3s'");
        await processor.ApplyAsync((object)(options with { Output = TelemetryText.To(_receiver) }), default);

        var waiting = SendAsync(processor, OtlpSignal.Logs, "10.0.0.1");
        Assert.False(waiting.IsCompleted);
        time.Advance(TimeSpan.FromSeconds(3));

        await waiting.WaitAsync(Signals.Patience);
        Assert.Empty(AttributesOf(0));
    }

    [Fact]
    public async Task Pods_are_left_out_by_name_and_forgotten_without_a_grace_period()
    {
        _cluster.Put(Pods, Pod("a", "10.0.0.1"));
        _cluster.Put(Pods, Pod("job-1", "10.0.0.2"));
        await StartAsync(Load("pod_delete_grace_period = '0s'; exclude { pod { name = '^job' } }"), pods: 1);

        _cluster.Delete(Pods, Pod("a", "10.0.0.1"));

        await _host.ReportedLastAsync("watching 0 pods");
    }

    [Fact]
    public async Task The_cluster_of_a_kubeconfig_file_is_asked()
    {
        _cluster.Put(Pods, Pod("a", "10.0.0.1"));
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, $"""
            current-context: c
            contexts:
            - name: c
              context:
                cluster: k
                user: u
            clusters:
            - name: k
              cluster:
                server: {_cluster.Client.ApiServer}
            users:
            - name: u
              user:
                token: t
            """);
        var options = Load("auth_type = 'kubeConfig'");
        var server = KubernetesServer.Of(options.ClientOf(name => name == "KUBECONFIG" ? file : null), _ => null);
        File.Delete(file);
        var processor = new KubernetesAttributes(_host, _ => new KubernetesApi(server, TimeProvider.System));
        await processor.ApplyAsync((object)options, default);

        _running.Add(processor.RunAsync(_stop.Token));

        await _host.ReportedAsync(HealthState.Healthy, "watching 1 pods");
    }

    [Fact]
    public void The_tags_of_an_image_are_a_list_and_a_label_block_without_a_key_extracts_nothing()
    {
        var options = new ExtractOptions { Metadata = ["container.image.tags"], Labels = [new ExtractFieldOptions()] };
        var pod = new Pod { Metadata = new() { Labels = new Dictionary<string, string> { ["app"] = "pay" } } };
        var problems = new OptionProblems();

        options.Validate(problems);
        options.Labels[0].Validate(problems);
        var rules = new MetadataRules(options);

        Assert.Empty(problems.Items);
        Assert.Equal("key", Assert.Single(problems.Warnings).Name);
        Assert.Empty(rules.Of(pod));
        var container = rules.Of(pod, new Container("web", "pay:1.2", null, null, null), status: null);
        Assert.Equal(["1.2"], Assert.IsType<List<object?>>(container["container.image.tags"]));
    }

    [Theory]
    [InlineData("pay", "pay", "latest", null)]
    [InlineData("reg:5000/pay", "reg:5000/pay", "latest", null)]
    [InlineData("reg:5000/pay:1.2", "reg:5000/pay", "1.2", "1.2")]
    [InlineData("pay:1@sha256:ab", "pay", "1", "1@sha256:ab")]
    [InlineData("pay@sha256:ab", "pay", null, "sha256:ab")]
    [InlineData("", null, null, null)]
    public void An_image_has_a_repository_a_tag_and_a_version(
        string image, string? repository, string? tag, string? version) =>
        Assert.Equal(new ImageName(repository, tag, version), ImageName.Parse(image));

    private static string Pod(string name, string address) => $$"""
        {
          "metadata": {
            "name": "{{name}}", "namespace": "shop", "uid": "uid-{{name}}", "creationTimestamp": "2026-01-02T03:04:05Z",
            "labels": {"app.kubernetes.io/version": "3", "pod-template-hash": "1"},
            "annotations": {"resource.opentelemetry.io/service.name": "till"},
            "ownerReferences": [{"kind": "ReplicaSet", "name": "pay-1", "uid": "rs", "controller": true}]
          },
          "spec": {"nodeName": "n1", "containers": [{"name": "web", "image": "reg:5000/pay:1.2"}]},
          "status": {
            "podIP": "{{address}}", "podIPs": [{"ip": "{{address}}"}],
            "containerStatuses": [{"name": "web", "containerID": "containerd://id-{{name}}", "restartCount": 0}]
          }
        }
        """;

    private static KubernetesAttributesOptions Load(string body) =>
        TelemetryText.Load<KubernetesAttributesOptions>(body);

    /// <param name="pods">How many are waited for; null: none.</param>
    private async Task<KubernetesAttributes> StartAsync(KubernetesAttributesOptions options, int? pods)
    {
        var processor = new KubernetesAttributes(_host, _ => new KubernetesApi(
            KubernetesServer.Of(_cluster.Client, _ => null), TimeProvider.System));
        await processor.ApplyAsync((object)(options with
        {
            Output = new TelemetryOutputOptions { Logs = [_receiver], Metrics = [_receiver], Traces = [_receiver] },
        }), default);
        _running.Add(processor.RunAsync(_stop.Token));
        if (pods is not null) await _host.ReportedAsync(HealthState.Healthy, $"watching {pods} pods");
        return processor;
    }

    private static async Task SendAsync(
        KubernetesAttributes processor, OtlpSignal signal, string sender, params (string Name, string Value)[] resource)
    {
        var request = new OtlpMessage();
        var records = request.Add(1);
        foreach (var (name, value) in resource) new OtlpAttributes(records.GetOrAdd(1), 1).Set(name, value);
        records.Add(2).Add(2).SetText(signal == OtlpSignal.Metrics ? 1 : 5, "");
        using var inlet = processor.Open();
        await inlet.SendAsync(new TelemetryBatch(signal, request) { Sender = IPAddress.Parse(sender) }, default);
    }

    private string? ValueOf(int request, string name) =>
        AttributesOf(request).Find(one => one.StartsWith($"{name}=", StringComparison.Ordinal))?[(name.Length + 1)..];

    /// <summary>Of the resource in a request, in order.</summary>
    private List<string> AttributesOf(int request)
    {
        var resource = _receiver.All<Google.Protobuf.IMessage>()[request] switch
        {
            LogsRequest logs => logs.ResourceLogs[0].Resource,
            MetricsRequest metrics => metrics.ResourceMetrics[0].Resource,
            var traces => ((TracesRequest)traces).ResourceSpans[0].Resource,
        };
        return
        [
            .. resource.Attributes.Select(one => $"{one.Key}={one.Value.StringValue}").Order(StringComparer.Ordinal),
        ];
    }
}
