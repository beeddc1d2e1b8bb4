using Weir.Node.ContainerLogs;
using Weir.Node.Kubernetes.Api;
using Weir.Node.Kubernetes.Logs;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Kubernetes;

/// <summary>Logs of containers, read through the API of a cluster.</summary>
[Trait("Kind", "Slow")]
public sealed class PodLogSourceTests : IAsyncLifetime
{
    private static readonly DateTimeOffset Start = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly CollectingReceiver _receiver = new();
    private readonly MemoryPositions _positions = new();
    private readonly SteppedClock _clock = new();
    private readonly RecordingHost _host;
    private readonly List<(CancellationTokenSource Stop, Task Running)> _runs = [];
    private readonly ManualTime _deadlines = new();
    private FakeCluster _cluster = null!;

    public PodLogSourceTests() => _host = new("loki.source.kubernetes.t", _clock);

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
        await UntilEndedAsync(source);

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
        var requests = 0;
        _cluster.OnAsked = path =>
        {
            // The first request comes before the connection.
            if (path.EndsWith("/pods/p", StringComparison.Ordinal) && ++requests == 2) Write(0, 1);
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
    public async Task A_finished_init_container_is_left_until_discovery_shows_its_next_run()
    {
        _cluster.EndsLogs = true;
        PutFinishedInit(run: 0);
        Write(0, 2);
        var source = await StartAsync(TargetOfRun(0));
        await UntilEndedAsync(source);

        _cluster.Restart("web");
        Write(2, 2);
        PutFinishedInit(run: 1);
        await ApplyAsync(source, TargetOfRun(1));

        await _receiver.LinesAsync(4);
        await UntilEndedAsync(source);
        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], _receiver.Lines);
    }

    [Fact]
    public async Task An_init_container_whose_target_has_no_container_id_is_polled_for_its_next_run()
    {
        _cluster.EndsLogs = true;
        PutFinishedInit(run: 0);
        Write(0, 2);
        await StartAsync(Target("web"));
        await _cluster.AskedAsync("/log", times: 3);

        _cluster.Restart("web");
        Write(2, 2);
        PutFinishedInit(run: 1);

        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], await _receiver.LinesAsync(4));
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
    public async Task An_old_kubelets_silence_does_not_end_the_connection_of_a_reader_that_waits_for_its_pipeline()
    {
        _cluster.GitVersion = "v1.28.9";
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        Write(0, 1);
        _receiver.Close();
        await StartAsync(Target("web"));
        await _receiver.HeldAsync();

        _deadlines.Advance(TimeSpan.FromMinutes(2));
        Write(1, 3);
        _receiver.Open();

        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], await _receiver.LinesAsync(4));
        Assert.Single(_cluster.Asked, request => request.Contains("follow=true", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Targets_that_name_no_container_are_ignored_and_named()
    {
        _cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        await StartAsync(new Dictionary<string, string> { ["app"] = "x" });

        Assert.Contains(_host.Log.Lines, line => line.Contains("without a pod container", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_last_line_without_a_newline_comes_once_in_a_crash_loop_and_over_a_restart()
    {
        PutPod("""{"waiting": {"reason": "CrashLoopBackOff"}}""");
        _cluster.EndsLogs = true;
        _cluster.WritePart("web", Start, "panic 1");
        await StartAsync(Target("web"));
        await _receiver.LinesAsync(1);
        await StopAsync();
        var asked = _cluster.Asked.Count(one => one.Contains("follow=true", StringComparison.Ordinal));
        await StartAsync(Target("web"));
        await _cluster.AskedAsync("follow=true", asked + 2);

        _cluster.Restart("web");
        _cluster.Write("web", Start.AddSeconds(1), "up");
        _cluster.WritePart("web", Start.AddSeconds(1), "panic 2");

        Assert.Equal(["panic 1", "up", "panic 2"], await _receiver.LinesAsync(3));
    }

    [Theory]
    [InlineData(true, "pan", "next")]
    [InlineData(false, "panic", "next")]
    public async Task The_unfinished_line_of_a_running_container_is_flushed_only_if_its_log_is_gone(
        bool restarts, params string[] expected)
    {
        PutPod("""{"running": {}}""");
        _cluster.EndsLogs = true;
        _cluster.WritePart("web", Start, "pan");
        var requests = 0;
        _cluster.OnAsked = path =>
        {
            // Requests for the log alternate between following and probing.
            if (!path.EndsWith("/log", StringComparison.Ordinal) || ++requests != 4) return;
            if (restarts) _cluster.Restart("web");
            else _cluster.WritePart("web", Start, "ic\n", isFirst: false);
            _cluster.Write("web", Start.AddSeconds(1), "next");
        };

        await StartAsync(Target("web"));

        Assert.Equal(expected, await _receiver.LinesAsync(2));
    }

    [Theory]
    [InlineData("\n", "next")]
    [InlineData("done\n", "done", "next")]
    public async Task A_quiet_unfinished_line_is_flushed_and_only_its_rest_follows(string rest, params string[] later)
    {
        PutPod("""{"running": {}}""");
        _cluster.WritePart("web", Start, "working...");
        await StartAsync(Target("web"));
        await using (_clock.CreateTimer(_ => _clock.Skip(TimeSpan.FromSeconds(5)), null, default, new(0, 0, 0, 0, 100)))
            await _receiver.LinesAsync(1);

        await StopAsync();
        _cluster.WritePart("web", Start, rest, isFirst: false);
        _cluster.Write("web", Start.AddSeconds(1), "next");
        await StartAsync(Target("web"));

        Assert.Equal(["working...", .. later], await _receiver.LinesAsync(1 + later.Length));
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(20, false)]
    [InlineData(120, true)]
    [InlineData(120, false)]
    public async Task A_position_in_the_future_neither_hides_nor_repeats_lines(int minutesAhead, bool isLogReplaced)
    {
        PutPod("""{"running": {}}""");
        _cluster.Write("web", _clock.GetUtcNow().AddMinutes(minutesAhead), "ahead");
        await StartAsync(Target("web"));
        await _receiver.LinesAsync(1);

        for (var round = 0; round < 2; round++)
        {
            await StopAsync();
            if (isLogReplaced) _cluster.Restart("web");
            Write(2 * round, 1);
            await StartAsync(Target("web"));
            await _receiver.LinesAsync(2 + round);
        }

        Assert.Equal(["ahead", "line 0", "line 2"], _receiver.Lines);
    }

    [Fact]
    public async Task Lines_that_the_server_filters_out_after_a_clock_step_are_fetched_again()
    {
        PutPod("""{"running": {}}""");
        var now = _clock.GetUtcNow();
        _cluster.Write("web", now, "a");
        await StartAsync(Target("web"));
        await _receiver.LinesAsync(1);
        _cluster.Break();
        await _cluster.AskedAsync("sinceTime");

        _clock.Offset = TimeSpan.FromHours(-2);
        _cluster.Write("web", now.AddHours(-2), "b");
        _cluster.Write("web", now.AddSeconds(1), "c");

        Assert.Equal(["a", "b", "c"], await _receiver.LinesAsync(3));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task A_forbidden_log_is_unhealthy_and_names_the_shipped_role()
    {
        PutPod("""{"running": {}}""");
        _cluster.StatusOf = path => path.EndsWith("/log", StringComparison.Ordinal) ? 403 : 0;
        await StartAsync(Target("web"));

        await _host.ReportedAsync(HealthState.Unhealthy, "weir-pod-logs in deploy/kubernetes/pod-logs");
        _cluster.StatusOf = _ => 0;

        await _host.ReportedLastAsync("1 container targets");
        Assert.Contains("name: weir-pod-logs",
            await File.ReadAllTextAsync($"{Repository.Root}/deploy/kubernetes/pod-logs/roles.yaml"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\n")]
    public async Task An_error_in_every_successful_response_is_a_problem_until_lines_come(string end)
    {
        PutPod("""{"running": {}}""");
        _cluster.WritePart("web", Start, "failed to create fsnotify watcher" + end, isFirst: false);
        _cluster.EndsLogs = true;
        _cluster.OnAsked = _ => _clock.Skip(TimeSpan.FromSeconds(31));
        await StartAsync(Target("web"));
        Assert.Contains("fsnotify", (await _host.ReportedAsync("kubernetes.log_unreadable"))["error"]);

        _cluster.Restart("web");
        Write(0, 1);

        Assert.Equal(["line 0"], await _receiver.LinesAsync(1));
        await _host.ReportedLastAsync("1 container targets");
    }

    [Fact]
    public async Task An_error_in_the_log_of_a_container_between_two_runs_is_no_problem()
    {
        PutPod("""{"waiting": {}}""");
        _cluster.WritePart("web", Start, "unable to retrieve container logs", isFirst: false);
        _cluster.EndsLogs = true;
        _cluster.OnAsked = _ => _clock.Skip(TimeSpan.FromSeconds(31));

        await StartAsync(Target("web"));
        await _cluster.AskedAsync("/log", times: 4);

        Assert.Empty(_host.Codes);
    }

    private void PutPod(string state) => _cluster.Put(KubernetesTargetsTests.Pods, $$"""
        {
          "metadata": {"name": "p", "namespace": "shop", "uid": "uid-p"},
          "status": {"phase": "Running", "containerStatuses": [{"name": "web", "state": {{state}} }]}
        }
        """);

    private void PutFinishedInit(int run) => _cluster.Put(KubernetesTargetsTests.Pods, $$"""
        {
          "metadata": {"name": "p", "namespace": "shop", "uid": "uid-p"},
          "spec": {"initContainers": [{"name": "web"}]},
          "status": {"phase": "Running", "initContainerStatuses": [
            {"name": "web", "containerID": "cri://{{run}}", "restartCount": {{run}}, "state": {"terminated": {} } }]}
        }
        """);

    private static async Task UntilEndedAsync(PodLogSource source)
    {
        using var late = new CancellationTokenSource(Signals.Patience);
        while (source.Status is not IReadOnlyList<TailStatus> { Count: 1 } tails || tails[0].State != "ended")
            await Task.Delay(20, late.Token);
    }

    private static Dictionary<string, string> TargetOfRun(int run) =>
        new(Target("web")) { ["__meta_kubernetes_pod_container_id"] = $"cri://{run}" };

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
            KubernetesServer.Of(client, _ => null), _deadlines, ReadTick.For(TimeProvider.System)), () => null);
        await ApplyAsync(source, target);
        var stop = new CancellationTokenSource();
        _runs.Add((stop, source.RunAsync(stop.Token)));
        return source;
    }

    private async Task ApplyAsync(PodLogSource source, Dictionary<string, string> target) => await source.ApplyAsync(
        (object)new PodLogOptions { Targets = [target], ForwardTo = [_receiver], Client = _cluster.Client }, default);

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

    /// <summary>Real timers, with a wall clock that can be set and elapsed time that can be skipped.</summary>
    private sealed class SteppedClock : TimeProvider
    {
        private long _skipped;

        public TimeSpan Offset { get; set; }

        public void Skip(TimeSpan time) => Interlocked.Add(ref _skipped, (long)time.TotalSeconds * TimestampFrequency);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;

        public override long GetTimestamp() => base.GetTimestamp() + Volatile.Read(ref _skipped);
    }
}
