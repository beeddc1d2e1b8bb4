using Weir.Node.Collect.Discovery;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Targets made of the objects of a cluster.</summary>
public sealed class KubernetesTargetsTests : IAsyncLifetime
{
    internal const string Pods = "api/v1/pods";

    private const string Slices = "apis/discovery.k8s.io/v1/endpointslices";
    private const string Meta = "__meta_kubernetes_";

    private readonly RecordingHost _host = new("discovery.kubernetes.t");
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private FakeCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _cluster.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>A pod with two containers, of which one has a port.</summary>
    internal static string Pod(string name, string phase = "Running") => $$"""
        {
          "metadata": {
            "name": "{{name}}", "namespace": "shop", "uid": "uid-{{name}}", "labels": {"app.kubernetes.io/name": "pay"},
            "annotations": {"a/b": "c"}, "managedFields": [{"manager": "kubectl"}],
            "ownerReferences": [{"kind": "ReplicaSet", "name": "pay-1", "controller": true}]
          },
          "spec": {
            "nodeName": "n1", "restartPolicy": "Always",
            "containers": [
              {"name": "web", "image": "pay:1", "ports": [{"name": "http", "containerPort": 80, "protocol": "TCP"}]},
              {"name": "side", "image": "side:1"}
            ]
          },
          "status": {
            "phase": "{{phase}}", "podIP": "10.0.0.1", "hostIP": "192.168.0.1",
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"name": "web", "containerID": "containerd://1", "state": {"running": {} } }]
          }
        }
        """;

    [Fact]
    public async Task Pods_are_targets_with_the_labels_of_prometheus_and_follow_the_cluster()
    {
        for (var i = 0; i < 3; i++) _cluster.Put(Pods, Pod($"p{i}")); // more than a page
        await StartAsync(KubernetesRole.Pod);
        var listed = await TargetsAsync(6);

        _cluster.Delete(Pods, Pod("p1"));
        var left = await TargetsAsync(4);

        Assert.Equal(
            [
                "__address__=10.0.0.1:80", "annotation_a_b=c", "annotationpresent_a_b=true",
                "container_id=containerd://1", "container_image=pay:1", "container_init=false", "container_name=web",
                "container_port_name=http", "container_port_number=80", "container_port_protocol=TCP",
                "controller_kind=ReplicaSet", "controller_name=pay-1", "host_ip=192.168.0.1", "ip=10.0.0.1",
                "label_app_kubernetes_io_name=pay", "labelpresent_app_kubernetes_io_name=true", "name=p0",
                "namespace=shop", "node_name=n1", "phase=Running", "ready=true", "uid=uid-p0",
            ],
            listed[0].Select(label => $"{label.Key.Replace(Meta, "").Replace("pod_", "")}={label.Value}")
                .Order(StringComparer.Ordinal));
        Assert.Equal("10.0.0.1", listed[1]["__address__"]);
        Assert.Equal(["p0", "p0", "p2", "p2"], left.Select(target => target[Meta + "pod_name"]));
    }

    [Fact]
    public async Task A_broken_watch_goes_on_and_only_a_forgotten_one_lists_again()
    {
        _cluster.Put(Pods, Pod("a"));
        await StartAsync(KubernetesRole.Pod);
        await TargetsAsync(2);

        _cluster.Break();
        _cluster.Put(Pods, Pod("b"));
        await TargetsAsync(4);
        var lists = _cluster.Asked.Count(one => one.Contains("limit=", StringComparison.Ordinal));
        _cluster.Delete(Pods, Pod("a"));
        await TargetsAsync(2);
        _cluster.ForgetHistory();
        _cluster.Put(Pods, Pod("c"));
        await TargetsAsync(4);

        Assert.Equal(1, lists);
    }

    [Fact]
    public async Task Selectors_and_namespaces_are_asked_for()
    {
        await StartAsync(KubernetesRole.Pod, options => options with
        {
            Namespaces = new NamespacesOptions { Names = ["a", "b"] },
            Selectors = [new SelectorOptions { Role = KubernetesRole.Pod, Label = "x=y", Field = "spec.nodeName=n" }],
        });
        await _host.ReportedAsync(HealthState.Healthy, "0 targets");

        Assert.Contains(_cluster.Asked, one => one.StartsWith("api/v1/namespaces/a/pods", StringComparison.Ordinal)
            && one.EndsWith("&labelSelector=x%3Dy&fieldSelector=spec.nodeName%3Dn", StringComparison.Ordinal));
        Assert.Contains(_cluster.Asked, one => one.StartsWith("api/v1/namespaces/b/pods", StringComparison.Ordinal));
    }

    [Fact]
    public async Task While_a_cluster_refuses_the_last_targets_stay_and_health_says_why()
    {
        _cluster.Put(Pods, Pod("a"));
        await StartAsync(KubernetesRole.Pod);
        await TargetsAsync(2);

        _cluster.Refusal = "pods is forbidden";
        _cluster.Break();

        await _host.ReportedAsync("kubernetes.forbidden");
        Assert.Equal(2, ((DiscoveredTargets)_host.LastExport!).Targets.Count);
    }

    [Theory]
    [InlineData(KubernetesRole.Service, "api/v1/services", """
        {"metadata":{"name":"pay","namespace":"shop"},
        "spec":{"type":"ClusterIP","clusterIP":"10.1.0.1","ports":[{"name":"http","port":80,"protocol":"TCP"}]}}
        """, "__address__=pay.shop.svc:80 namespace=shop service_cluster_ip=10.1.0.1 service_name=pay "
        + "service_port_name=http service_port_number=80 service_port_protocol=TCP service_type=ClusterIP")]
    [InlineData(KubernetesRole.Node, "api/v1/nodes", """
        {"metadata":{"name":"n1"},"spec":{"providerID":"cloud://1"},"status":{
        "conditions":[{"type":"MemoryPressure","status":"False"}],
        "addresses":[{"type":"Hostname","address":"n1"},{"type":"InternalIP","address":"fd00::1"}],
        "daemonEndpoints":{"kubeletEndpoint":{"Port":10250}}}}
        """, "__address__=[fd00::1]:10250 instance=n1 node_address_Hostname=n1 node_address_InternalIP=fd00::1 "
        + "node_condition_memorypressure=false node_name=n1 node_provider_id=cloud://1")]
    [InlineData(KubernetesRole.Node, "api/v1/nodes", """
        {"metadata":{"name":"n1"},"status":{"daemonEndpoints":{"kubeletEndpoint":{"Port":1}},
        "addresses":[{"type":"ExternalIP","address":"192.0.2.1"},{"type":"InternalDNS","address":"n1.in"}]}}
        """, "__address__=n1.in:1 instance=n1 node_address_ExternalIP=192.0.2.1 node_address_InternalDNS=n1.in "
        + "node_name=n1")]
    [InlineData(KubernetesRole.Ingress, "apis/networking.k8s.io/v1/ingresses", """
        {"metadata":{"name":"i","namespace":"shop"},"spec":{"ingressClassName":"nginx","tls":[{"hosts":["*.b.org"]}],
        "rules":[{"host":"a.b.org","http":{"paths":[{"path":"/pay"}]}}]}}
        """, "__address__=a.b.org ingress_class_name=nginx ingress_host=a.b.org ingress_name=i ingress_path=/pay "
        + "ingress_scheme=https namespace=shop")]
    [InlineData(KubernetesRole.Endpoints, "api/v1/endpoints", """
        {"metadata":{"name":"db","namespace":"shop"},"subsets":[{
        "notReadyAddresses":[{"ip":"10.0.0.9","nodeName":"n1"}],"ports":[{"name":"sql","port":5432,"protocol":"TCP"}]}]}
        """, "__address__=10.0.0.9:5432 endpoint_node_name=n1 endpoint_port_name=sql endpoint_port_protocol=TCP "
        + "endpoint_ready=false endpoints_name=db namespace=shop")]
    public async Task Objects_of_each_role_have_the_labels_of_prometheus(
        KubernetesRole role, string resource, string json, string expected)
    {
        _cluster.Put(resource, json);
        await StartAsync(role);

        var target = Assert.Single(await TargetsAsync(1));

        Assert.Equal(expected, string.Join(' ', target.Select(label => $"{label.Key.Replace(Meta, "")}={label.Value}")
            .Order(StringComparer.Ordinal)));
    }

    [Fact]
    public async Task Endpoints_have_the_labels_of_their_pod_and_service_and_the_pods_other_ports_are_targets()
    {
        _cluster.Put(Pods, Pod("p").Replace("\"containers\": [", """
            "containers": [{"name": "metrics", "image": "m", "ports": [{"containerPort": 9100}]},
            """));
        _cluster.Put("api/v1/services", """{"metadata":{"name":"pay","namespace":"shop"}}""");
        _cluster.Put("apis/discovery.k8s.io/v1/endpointslices", """
            {"metadata":{"name":"pay-x","namespace":"shop","labels":{"kubernetes.io/service-name":"pay"}},
            "addressType":"IPv4","ports":[{"name":"http","port":80,"protocol":"TCP"}],
            "endpoints":[{"addresses":["10.0.0.1"],"conditions":{"ready":true},"nodeName":"n1",
            "targetRef":{"kind":"Pod","namespace":"shop","name":"p"}}]}
            """);
        await StartAsync(KubernetesRole.EndpointSlice);

        var targets = await TargetsAsync(2);

        Assert.Equal(["10.0.0.1:80", "10.0.0.1:9100"], targets.Select(target => target["__address__"]));
        Assert.Equal(["web", "metrics"], targets.Select(target => target[Meta + "pod_container_name"]));
        Assert.All(targets, target => Assert.Equal("pay", target[Meta + "service_name"]));
        Assert.Equal("true", targets[0][Meta + "endpointslice_endpoint_conditions_ready"]);
    }

    [Theory]
    [InlineData("PreferDualStack", "'IPv4','IPv6'", "10.0.0.1:80")]
    [InlineData("RequireDualStack", "'IPv6','IPv4'", "[fd00::1]:80")]
    [InlineData("SingleStack", "'IPv4'", "10.0.0.1:80 [fd00::1]:80")]
    [InlineData(null, "", "10.0.0.1:80 [fd00::1]:80")]
    public async Task A_dual_stack_service_gives_only_the_targets_of_its_primary_family(
        string? policy, string families, string expected)
    {
        if (policy is not null)
        {
            Put("api/v1/services", $$"""
                {'metadata':{'name':'pay','namespace':'shop'},
                'spec':{'ipFamilyPolicy':'{{policy}}','ipFamilies':[{{families}}]} }
                """);
        }

        foreach (var (family, address) in new[] { ("IPv4", "10.0.0.1"), ("IPv6", "fd00::1") })
        {
            Put(Slices, $$"""
                {'metadata':{'name':'{{family}}','namespace':'shop','labels':{'kubernetes.io/service-name':'pay'} },
                'addressType':'{{family}}','ports':[{'port':80}],'endpoints':[{'addresses':['{{address}}']}]}
                """);
        }

        await StartAsync(KubernetesRole.EndpointSlice);

        var targets = await TargetsAsync(expected.Split(' ').Length);
        Assert.Equal(expected.Split(' '), targets.Select(one => one["__address__"]).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task An_endpoint_keeps_its_namespace_and_names_containers_as_in_prometheus()
    {
        Put(Pods, """
            {'metadata':{'name':'p','namespace':'other'},
            'spec':{'initContainers':[{'name':'sidecar','ports':[{'containerPort':9100}]}],'containers':[
            {'name':'first','ports':[{'containerPort':80}]},{'name':'last','ports':[{'containerPort':80}]}]},
            'status':{'podIP':'10.0.0.1','containerStatuses':[{'name':'last','containerID':'containerd://1'}]}}
            """);
        Put(Slices, """
            {'metadata':{'name':'s','namespace':'shop'},'ports':[{'port':80}],'endpoints':[{'addresses':['10.0.0.1'],
            'deprecatedTopology':{'a/rack':'r1'},'targetRef':{'kind':'Pod','namespace':'other','name':'p'}}]}
            """);
        await StartAsync(KubernetesRole.EndpointSlice);

        var targets = await TargetsAsync(2);

        Assert.Equal(
            ["10.0.0.1:80 shop last false", "10.0.0.1:9100 shop sidecar true"],
            targets.Select(target => string.Join(' ', target["__address__"], target[Meta + "namespace"],
                target[Meta + "pod_container_name"], target[Meta + "pod_container_init"])));
        Assert.Equal("r1", targets[0][Meta + "endpointslice_endpoint_topology_a_rack"]);
        Assert.Equal("true", targets[0][Meta + "endpointslice_endpoint_topology_present_a_rack"]);
        Assert.False(targets[0].ContainsKey(Meta + "pod_container_id"));
    }

    [Fact]
    public async Task A_namespace_that_cannot_be_listed_blocks_no_other_and_keeps_its_targets_over_a_reload()
    {
        foreach (var name in (string[])["shop", "office"])
            _cluster.Put($"api/v1/namespaces/{name}/pods", Pod("p").Replace("shop", name));
        _cluster.StatusOf = path => path.Contains("/preview/") ? 403 : 0;
        var source = await StartAsync(KubernetesRole.Pod, _ => Watch("preview", "shop"));
        await TargetsAsync(2);
        await _host.ReportedAsync("kubernetes.forbidden");

        _cluster.StatusOf = path => path.Contains("/office/") ? 0 : 503;
        await source.ApplyAsync((object)Watch("shop", "office"), default);
        await TargetsAsync(4);
        await source.ApplyAsync((object)Watch("preview", "office"), default);

        Assert.All(await TargetsAsync(2), target => Assert.Equal("office", target[Meta + "namespace"]));

        KubernetesTargetsOptions Watch(params string[] names) =>
            new() { Role = KubernetesRole.Pod, Client = _cluster.Client, Namespaces = new() { Names = names } };
    }

    private void Put(string resource, string json) => _cluster.Put(resource, json.Replace('\'', '"'));

    private async Task<KubernetesTargets> StartAsync(
        KubernetesRole role, Func<KubernetesTargetsOptions, KubernetesTargetsOptions>? change = null)
    {
        var source = new KubernetesTargets(_host, new MemoryPositions(), client => new KubernetesApi(
            KubernetesServer.Of(client, _ => null), TimeProvider.System));
        var options = new KubernetesTargetsOptions { Role = role, Client = _cluster.Client };
        await source.ApplyAsync((object)(change?.Invoke(options) ?? options), default);
        _running = source.RunAsync(_stop.Token);
        return source;
    }

    private async Task<IReadOnlyList<IReadOnlyDictionary<string, string>>> TargetsAsync(int count) =>
        (await _host.ExportedAsync<DiscoveredTargets>($"{count} targets", one => one.Targets.Count == count)).Targets;
}
