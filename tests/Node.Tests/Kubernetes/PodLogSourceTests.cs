using Weir.Node.Docker;
using Weir.Node.Kubernetes.Api;
using Weir.Node.Kubernetes.Logs;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Kubernetes;

/// <summary>Logs of containers, read through the API of a cluster.</summary>
public sealed class PodLogSourceTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly CollectingReceiver _receiver = new();
    private readonly MemoryPositions _positions = new();
    private readonly RecordingHost _host = new("loki.source.kubernetes.t");
    private readonly List<(CancellationTokenSource Stop, Task Running)> _runs = [];
    private readonly ManualTime _deadlines = new();
    private FakeCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await FakeCluster.StartAsync();

    public async Task DisposeAsync()
    {
        await StopAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Each_line_comes_once_and_in_order_over_broken_connections_and_restarts()
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        Write(0, 5);
        await StartAsync(Target("web"));
        await _receiver.LinesAsync(5);

        _cluster.Break();
        Write(5, 5);
        await _receiver.LinesAsync(10);
        await StopAsync();
        Write(10, 5);
        await StartAsync(Target("web"));
        await _receiver.LinesAsync(15);

        Assert.Equal(Enumerable.Range(0, 15).Select(number => $"line {number}"), _receiver.Lines);
        Assert.Equal(
            """{app="pay", instance="shop/p:web", job="loki.source.kubernetes.t"}""", _receiver.Entries[0].Stream);
        Assert.Equal(Start.ToUnixTimeMilliseconds() * 1_000_000, _receiver.Entries[0].Timestamp);
        Assert.Contains(
            _cluster.Asked, one => one.Contains("&sinceTime=2026-01-02T03%3A04%3A", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_container_that_has_ended_is_read_to_its_end_and_left()
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p", phase: "Succeeded"));
        _cluster.EndsLogs = true;
        Write(0, 3);

        var source = await StartAsync(Target("web"));
        using var late = new CancellationTokenSource(Signals.Patience);
        while (source.Status is not IReadOnlyList<TailStatus> { Count: 1 } tails || tails[0].State != "ended")
            await Task.Delay(20, late.Token);

        Assert.Equal(3, _receiver.Lines.Count);
    }

    [Fact]
    public async Task A_time_of_tomorrow_in_a_line_is_text_and_the_lines_of_the_next_run_arrive()
    {
        var tomorrow = _host.Time.GetUtcNow().AddDays(1).ToString("yyyy-MM-dd", null);
        var line = $"the lease ends {tomorrow}T03:04:05.123456789Z or later";
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        _cluster.Write("web", Start.AddSeconds(-1), line);
        await StartAsync(Target("web"));
        Assert.Equal([line], await _receiver.LinesAsync(1));

        _cluster.Restart("web");
        Write(0, 10);

        Assert.Equal(
            Enumerable.Range(0, 10).Select(number => $"line {number}").Prepend(line), await _receiver.LinesAsync(11));
    }

    [Fact]
    public async Task Lines_that_come_between_the_end_of_a_connection_and_that_of_the_container_are_read()
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p", phase: "Succeeded"));
        _cluster.EndsLogs = true;
        _cluster.OnAsked = path =>
        {
            if (path.EndsWith("/pods/p", StringComparison.Ordinal)) Write(0, 1);
        };

        await StartAsync(Target("web"));

        Assert.Equal(["line 0"], await _receiver.LinesAsync(1));
    }

    [Theory]
    [InlineData("initContainers", "initContainerStatuses")]
    [InlineData("containers", "containerStatuses")]
    public async Task A_container_that_restarts_by_its_own_policy_is_followed_after_exit_0(string kind, string states)
    {
        _cluster.Put(KubernetesTargetsTests.Pods, $$"""
            {
              "metadata": {"name": "p", "namespace": "shop", "uid": "uid-p"},
              "spec": {"restartPolicy": "Never", "{{kind}}": [{"name": "web", "restartPolicy": "Always"}]},
              "status": {"phase": "Running", "{{states}}": [{"name": "web", "state": {"terminated": {} } }]}
            }
            """);
        _cluster.EndsLogs = true;
        await StartAsync(Target("web"));

        await _cluster.AskedAsync("/log", times: 3);
        Write(0, 1);

        Assert.Equal(["line 0"], await _receiver.LinesAsync(1));
    }

    [Fact]
    public async Task A_log_that_an_old_kubelet_has_rotated_is_opened_again()
    {
        _cluster.GitVersion = "v1.28.9-eks-036c24b";
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        Write(0, 1);
        await StartAsync(Target("web"));
        await _receiver.LinesAsync(1);

        _cluster.RotateLogs();
        Write(1, 3);
        _deadlines.Advance(await _deadlines.ArmedAsync(TimeSpan.FromSeconds(10)).WaitAsync(Signals.Patience));

        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], await _receiver.LinesAsync(4));
    }

    [Fact]
    public async Task Targets_that_name_no_container_are_ignored_and_named()
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        await StartAsync(new Dictionary<string, string> { ["app"] = "x" });

        Assert.Contains(_host.Log.Lines, line => line.Contains("name no container", StringComparison.Ordinal));
    }

    private static Dictionary<string, string> Target(string container) => new()
    {
        ["__meta_kubernetes_namespace"] = "shop", ["__meta_kubernetes_pod_name"] = "p",
        ["__meta_kubernetes_pod_container_name"] = container, ["__meta_kubernetes_pod_uid"] = "uid-p", ["app"] = "pay",
    };

    /// <summary>Two lines have the same time each.</summary>
    private void Write(int from, int lines)
    {
        for (var number = from; number < from + lines; number++)
            _cluster.Write("web", Start.AddMilliseconds(number / 2 * 300), $"line {number}");
    }

    private async Task<PodLogSource> StartAsync(Dictionary<string, string> target)
    {
        var source = new PodLogSource(_host, _positions, client => new KubernetesApi(
            KubernetesServer.Of(client, _ => null), _deadlines), () => null);
        await source.ApplyAsync(
            (object)new PodLogOptions { Targets = [target], ForwardTo = [_receiver], Client = _cluster.Client },
            default);
        var stop = new CancellationTokenSource();
        _runs.Add((stop, source.RunAsync(stop.Token)));
        return source;
    }

    private async Task StopAsync()
    {
        foreach (var (stop, running) in _runs)
        {
            await stop.CancelAsync();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            stop.Dispose();
        }

        _runs.Clear();
    }
}
