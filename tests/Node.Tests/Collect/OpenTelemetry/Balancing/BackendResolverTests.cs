using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.OpenTelemetry.Balancing;
using Weir.Node.Tests.Collect.Kubernetes;
using Weir.Protocol.Otlp;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.OpenTelemetry.Balancing;

/// <summary>How <c>otelcol.exporter.loadbalancing</c> finds its backends in DNS and in Kubernetes.</summary>
public sealed class BackendResolverTests : IAsyncLifetime
{
    private const int Traces = 60;
    private const string Slices = "apis/discovery.k8s.io/v1/namespaces/shop/endpointslices";

    private readonly BalancerRig _rig = new();
    private readonly ConcurrentQueue<string> _asked = new();
    private volatile Func<Task<IPAddress[]>> _answer = Addresses();

    public Task InitializeAsync()
    {
        _rig.LookUp = name =>
        {
            _asked.Enqueue(name);
            _rig.Changed.Raise();
            return _answer();
        };
        return Task.CompletedTask;
    }

    public async Task DisposeAsync() => await _rig.DisposeAsync();

    [Fact]
    [Provokes("discovery.lookup_failed")]
    public async Task The_addresses_of_a_name_are_followed_and_stay_while_it_cannot_be_looked_up()
    {
        _answer = NoSuchName;
        await _rig.StartAsync("resolver { dns { hostname = 'tempo.shop'; port = '4000'; interval = '5ms' } }");
        await _rig.Host.FaultAsync("discovery.lookup_failed", "tempo.shop");
        await SendAsync(round: 1);
        _rig.Answers["10.0.0.1:4000"] = 503;

        _answer = Addresses("10.0.0.1");
        await _rig.RefusedAsync("10.0.0.1:4000");
        _answer = Addresses("10.0.0.2", "fd00::3");
        await _rig.LedgerAsync(read: Traces, delivered: Traces);
        _answer = NoSuchName;
        await _rig.Host.ReportedAsync(HealthState.Degraded, "");
        await SendAsync(round: 2);
        await _rig.LedgerAsync(read: 2 * Traces, delivered: 2 * Traces);
        // At the default interval these would take minutes.
        await _rig.Changed.UntilAsync("30 lookups", () => _asked.Count >= 30);

        Assert.Equal("10.0.0.2:4000 [fd00::3]:4000", Backends());
        Assert.All(_asked, name => Assert.Equal("tempo.shop", name));
        var metrics = _rig.Host.Metrics;
        Assert.Equal(2, metrics.Sum("otelcol_loadbalancer_num_backend_updates_total"));
        Assert.Matches("otelcol_loadbalancer_num_resolutions_total.*\"dns\",success=\"false\"", metrics.Render());
    }

    [Fact]
    public async Task A_lookup_that_is_late_is_reported_and_not_begun_again()
    {
        var late = new TaskCompletionSource<IPAddress[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        _answer = () => late.Task;
        await _rig.StartAsync("resolver { dns { hostname = 'tempo'; interval = '1ms'; timeout = '7ms' } }");

        await _rig.Host.FaultAsync("discovery.lookup_failed", "no response within 7ms");
        await SendAsync(round: 1);
        await _rig.LedgerAsync(read: Traces, delivered: 0, waiting: Traces);
        Assert.Single(_asked);
        late.SetResult([IPAddress.Parse("10.0.0.1")]);

        await _rig.LedgerAsync(read: Traces, delivered: Traces);
        Assert.Equal("10.0.0.1:4317", Backends());
    }

    [Fact]
    public async Task A_backlog_waits_for_the_first_answer_after_a_restart_and_stays_with_a_backend_that_is_there()
    {
        _rig.Answers["10.0.0.1:4317"] = 503;
        await _rig.StartAsync(BalancerRig.Static("10.0.0.1"));
        await SendAsync(round: 1);
        await _rig.RefusedAsync("10.0.0.1:4317");
        await _rig.DisposeAsync();

        _rig.Answers.Clear();
        _answer = Addresses("10.0.0.1", "10.0.0.2");
        await _rig.StartAsync("resolver { dns { hostname = 'tempo' } }");

        await _rig.LedgerAsync(read: Traces, delivered: Traces);
        Assert.Equal("10.0.0.1:4317", Backends());
    }

    [Fact]
    [Provokes("telemetry.too_many_backends")]
    public async Task More_backends_than_the_limit_are_reported()
    {
        _answer = Addresses([.. Enumerable.Range(1, BackendAddress.BackendsMax + 1).Select(i => $"fd00::{i}")]);

        await _rig.StartAsync("resolver { dns { hostname = 'tempo' } }");

        await _rig.Host.FaultAsync("telemetry.too_many_backends", "512: 513");
    }

    [Theory]
    [InlineData("resolver { kubernetes { service = 'tempo.shop.svc' } }", "10.0.0.1:4317", "10.0.0.2:4317")]
    [InlineData("resolver { kubernetes { service = 'tempo.shop'; ports = [1, 2] } }",
        "10.0.0.1:1 10.0.0.1:2", "10.0.0.2:1 10.0.0.2:2")]
    [InlineData("resolver { kubernetes { service = 'tempo'; return_hostnames = true } }",
        "t-1.tempo.shop:4317", "t-2.tempo.shop:4317")]
    [Provokes("telemetry.no_backend")]
    [Trait("Kind", "Slow")]
    public async Task The_ready_pods_of_a_service_are_followed(string resolver, string first, string second)
    {
        await using var cluster = await FakeCluster.StartAsync();
        var server = KubernetesServer.Of(cluster.Client, _ => null);
        _rig.OpenCluster = () => new KubernetesApi(
            server with { Namespace = resolver.Contains(".shop") ? "other" : "shop" }, TimeProvider.System);
        foreach (var backend in first.Split(' ')) _rig.Answers[backend] = 503;
        cluster.Put(Slices, Slice(ready: 1));
        await _rig.StartAsync(resolver);
        await SendAsync(round: 1);
        foreach (var backend in first.Split(' ')) await _rig.RefusedAsync(backend);

        cluster.Put(Slices, Slice(ready: 0));
        await _rig.Host.FaultAsync("telemetry.no_backend", "shop/tempo");
        cluster.Put(Slices, Slice(ready: 2));

        await _rig.LedgerAsync(read: Traces, delivered: Traces);
        Assert.Equal(second, Backends());
        Assert.All(cluster.Asked, asked => Assert.Contains("kubernetes.io%2Fservice-name%3Dtempo", asked));
        await _rig.DisposeAsync();

        static string Slice(int ready) => """{"metadata":{"name":"tempo-x","namespace":"shop"},"endpoints":["""
            + string.Join(',', Enumerable.Range(1, 2).Select(pod => $$$"""
                {"addresses":["10.0.0.{{{pod}}}"],"hostname":"t-{{{pod}}}",
                "conditions":{"ready":{{{(pod == ready ? "true" : "false")}}} }}
                """)) + "]}";
    }

    [Fact]
    public async Task Missing_rights_are_named()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Refusal = "endpointslices is forbidden";
        _rig.OpenCluster = () => new KubernetesApi(KubernetesServer.Of(cluster.Client, _ => null), TimeProvider.System);

        await _rig.StartAsync("resolver { kubernetes { service = 'tempo.shop' } }");

        await _rig.Host.FaultAsync("kubernetes.forbidden", "endpointslices is forbidden");
        await _rig.DisposeAsync();
    }

    [Fact]
    [Provokes("kubernetes.client_unusable")]
    public async Task A_missing_cluster_is_named()
    {
        _rig.OpenCluster = () => BackendResolver.OpenCluster(_ => null, TimeProvider.System);

        await _rig.StartAsync("resolver { kubernetes { service = 'tempo.shop' } }");

        await _rig.Host.FaultAsync("kubernetes.client_unusable");
    }

    private static Func<Task<IPAddress[]>> Addresses(params string[] addresses) =>
        () => Task.FromResult(Array.ConvertAll(addresses, IPAddress.Parse));

    private static Task<IPAddress[]> NoSuchName() =>
        Task.FromException<IPAddress[]>(new SocketException((int)SocketError.HostNotFound));

    private Task SendAsync(int round) => _rig.SendAsync(OtlpSignal.Traces, BalancerRig.SpansOf(Traces, round));

    private string Backends() =>
        string.Join(' ', _rig.Spans.Select(span => span.Backend).Distinct().Order(StringComparer.Ordinal));
}
