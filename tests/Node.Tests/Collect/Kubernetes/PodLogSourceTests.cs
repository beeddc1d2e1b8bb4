using Weir.Node.Collect.ContainerLogs;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Logs;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Logs of containers, read through the API of a cluster.</summary>
[Trait("Kind", "Slow")]
public sealed class PodLogSourceTests : PodLogTrial
{
    [Fact]
    public async Task Empty_lines_are_sent()
    {
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        string[] lines = ["a", "", "b"];
        foreach (var (index, line) in lines.Index()) Cluster.Write("web", Start.AddSeconds(index), line);

        await StartAsync(Target("web"));

        Assert.Equal(lines, await Receiver.LinesAsync(3));
    }

    [Fact]
    public async Task Each_line_comes_once_and_in_order_over_broken_connections_and_restarts()
    {
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        Write(0, 5);
        await StartAsync(Target("web"));
        await Receiver.LinesAsync(5);

        Cluster.Break();
        Write(5, 5);
        await Receiver.LinesAsync(10);
        await StopAsync();
        Write(10, 5);
        await StartAsync(Target("web"));
        await Receiver.LinesAsync(15);

        Assert.Equal(Enumerable.Range(0, 15).Select(number => $"line {number}"), Receiver.Lines);
        Assert.Equal(
            """{app="pay", instance="shop/p:web", job="loki.source.kubernetes.t"}""", Receiver.Entries[0].Stream);
        Assert.Equal(Start.ToUnixTimeMilliseconds() * 1_000_000, Receiver.Entries[0].Timestamp);
        Assert.Contains(
            Cluster.Asked, one => one.Contains("&sinceTime=2026-01-02T03%3A04%3A", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_container_that_has_ended_is_read_to_its_end_and_left()
    {
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p", phase: "Succeeded"));
        Cluster.EndsLogs = true;
        Write(0, 3);

        var source = await StartAsync(Target("web"));
        await UntilEndedAsync(source);

        Assert.Equal(3, Receiver.Lines.Count);
    }

    [Fact]
    public async Task A_time_of_tomorrow_in_a_line_is_text_and_the_lines_of_the_next_run_arrive()
    {
        var tomorrow = Host.Time.GetUtcNow().AddDays(1).ToString("yyyy-MM-dd", null);
        var line = $"the lease ends {tomorrow}T03:04:05.123456789Z or later";
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        Cluster.Write("web", Start.AddSeconds(-1), line);
        await StartAsync(Target("web"));
        Assert.Equal([line], await Receiver.LinesAsync(1));

        Cluster.Restart("web");
        Write(0, 10);

        Assert.Equal(
            Enumerable.Range(0, 10).Select(number => $"line {number}").Prepend(line), await Receiver.LinesAsync(11));
    }

    [Fact]
    public async Task Lines_that_come_between_the_end_of_a_connection_and_that_of_the_container_are_read()
    {
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p", phase: "Succeeded"));
        Cluster.EndsLogs = true;
        var requests = 0;
        Cluster.OnAsked = path =>
        {
            // The first request comes before the connection.
            if (path.EndsWith("/pods/p", StringComparison.Ordinal) && ++requests == 2) Write(0, 1);
        };

        await StartAsync(Target("web"));

        Assert.Equal(["line 0"], await Receiver.LinesAsync(1));
    }

    [Theory]
    [InlineData("initContainers", "initContainerStatuses")]
    [InlineData("containers", "containerStatuses")]
    public async Task A_container_that_restarts_by_its_own_policy_is_followed_after_exit_0(string kind, string states)
    {
        Cluster.Put(KubernetesTargetsTests.Pods, $$"""
            {
              "metadata": {"name": "p", "namespace": "shop", "uid": "uid-p"},
              "spec": {"restartPolicy": "Never", "{{kind}}": [{"name": "web", "restartPolicy": "Always"}]},
              "status": {"phase": "Running", "{{states}}": [{"name": "web", "state": {"terminated": {} } }]}
            }
            """);
        Cluster.EndsLogs = true;
        await StartAsync(Target("web"));

        await Cluster.AskedAsync("/log", times: 3);
        Write(0, 1);

        Assert.Equal(["line 0"], await Receiver.LinesAsync(1));
    }

    [Fact]
    public async Task A_log_that_an_old_kubelet_has_rotated_is_opened_again()
    {
        Cluster.GitVersion = "v1.28.9-eks-036c24b";
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        Write(0, 1);
        await StartAsync(Target("web"));
        await Receiver.LinesAsync(1);

        Cluster.RotateLogs();
        Write(1, 3);
        Deadlines.Advance(await Deadlines.ArmedAsync(TimeSpan.FromSeconds(10)).WaitAsync(Signals.Patience));

        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], await Receiver.LinesAsync(4));
    }

    [Fact]
    public async Task An_old_kubelets_silence_does_not_end_the_connection_of_a_reader_that_waits_for_its_pipeline()
    {
        Cluster.GitVersion = "v1.28.9";
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        Write(0, 1);
        Receiver.Close();
        await StartAsync(Target("web"));
        await Receiver.HeldAsync();

        Deadlines.Advance(TimeSpan.FromMinutes(2));
        Write(1, 3);
        Receiver.Open();

        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], await Receiver.LinesAsync(4));
        Assert.Single(Cluster.Asked, request => request.Contains("follow=true", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Targets_that_name_no_container_are_ignored_and_named()
    {
        Cluster.Put(KubernetesTargetsTests.Pods, KubernetesTargetsTests.Pod("p"));
        await StartAsync(new Dictionary<string, string> { ["app"] = "x" });

        Assert.Contains(Host.Log.Lines, line => line.Contains("without a pod container", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_last_line_without_a_newline_comes_once_in_a_crash_loop_and_over_a_restart()
    {
        PutPod("""{"waiting": {"reason": "CrashLoopBackOff"}}""");
        Cluster.EndsLogs = true;
        Cluster.WritePart("web", Start, "panic 1");
        await StartAsync(Target("web"));
        await Receiver.LinesAsync(1);
        await StopAsync();
        var asked = Cluster.Asked.Count(one => one.Contains("follow=true", StringComparison.Ordinal));
        await StartAsync(Target("web"));
        await Cluster.AskedAsync("follow=true", asked + 2);

        Cluster.Restart("web");
        Cluster.Write("web", Start.AddSeconds(1), "up");
        Cluster.WritePart("web", Start.AddSeconds(1), "panic 2");

        Assert.Equal(["panic 1", "up", "panic 2"], await Receiver.LinesAsync(3));
    }

    [Theory]
    [InlineData(true, "pan", "next")]
    [InlineData(false, "panic", "next")]
    public async Task The_unfinished_line_of_a_running_container_is_flushed_only_if_its_log_is_gone(
        bool restarts, params string[] expected)
    {
        PutPod("""{"running": {}}""");
        Cluster.EndsLogs = true;
        Cluster.WritePart("web", Start, "pan");
        var requests = 0;
        Cluster.OnAsked = path =>
        {
            // Requests for the log alternate between following and probing.
            if (!path.EndsWith("/log", StringComparison.Ordinal) || ++requests != 4) return;
            if (restarts) Cluster.Restart("web");
            else Cluster.WritePart("web", Start, "ic\n", isFirst: false);
            Cluster.Write("web", Start.AddSeconds(1), "next");
        };

        await StartAsync(Target("web"));

        Assert.Equal(expected, await Receiver.LinesAsync(2));
    }

    [Theory]
    [InlineData("\n", "next")]
    [InlineData("done\n", "done", "next")]
    public async Task A_quiet_unfinished_line_is_flushed_and_only_its_rest_follows(string rest, params string[] later)
    {
        PutPod("""{"running": {}}""");
        Cluster.WritePart("web", Start, "working...");
        await StartAsync(Target("web"));
        await using (Clock.CreateTimer(_ => Clock.Skip(TimeSpan.FromSeconds(5)), null, default, new(0, 0, 0, 0, 100)))
            await Receiver.LinesAsync(1);

        await StopAsync();
        Cluster.WritePart("web", Start, rest, isFirst: false);
        Cluster.Write("web", Start.AddSeconds(1), "next");
        await StartAsync(Target("web"));

        Assert.Equal(["working...", .. later], await Receiver.LinesAsync(1 + later.Length));
    }

    [Theory]
    [InlineData(20, true)]
    [InlineData(20, false)]
    [InlineData(120, true)]
    [InlineData(120, false)]
    public async Task A_position_in_the_future_neither_hides_nor_repeats_lines(int minutesAhead, bool isLogReplaced)
    {
        PutPod("""{"running": {}}""");
        Cluster.Write("web", Clock.GetUtcNow().AddMinutes(minutesAhead), "ahead");
        await StartAsync(Target("web"));
        await Receiver.LinesAsync(1);

        for (var round = 0; round < 2; round++)
        {
            await StopAsync();
            if (isLogReplaced) Cluster.Restart("web");
            Write(2 * round, 1);
            await StartAsync(Target("web"));
            await Receiver.LinesAsync(2 + round);
        }

        Assert.Equal(["ahead", "line 0", "line 2"], Receiver.Lines);
    }

    [Fact]
    public async Task Lines_that_the_server_filters_out_after_a_clock_step_are_fetched_again()
    {
        PutPod("""{"running": {}}""");
        var now = Clock.GetUtcNow();
        Cluster.Write("web", now, "a");
        await StartAsync(Target("web"));
        await Receiver.LinesAsync(1);
        Cluster.Break();
        await Cluster.AskedAsync("sinceTime");

        Clock.Offset = TimeSpan.FromHours(-2);
        Cluster.Write("web", now.AddHours(-2), "b");
        Cluster.Write("web", now.AddSeconds(1), "c");

        Assert.Equal(["a", "b", "c"], await Receiver.LinesAsync(3));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task A_forbidden_log_is_unhealthy_and_names_the_shipped_role()
    {
        PutPod("""{"running": {}}""");
        Cluster.StatusOf = path => path.EndsWith("/log", StringComparison.Ordinal) ? 403 : 0;
        await StartAsync(Target("web"));

        await Host.ReportedAsync(HealthState.Unhealthy, "weir-pod-logs in deploy/kubernetes/pod-logs");
        Cluster.StatusOf = _ => 0;

        await Host.ReportedLastAsync("1 container targets");
        Assert.Contains("name: weir-pod-logs",
            await File.ReadAllTextAsync($"{Repository.Root}/deploy/kubernetes/pod-logs/roles.yaml"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\n")]
    public async Task An_error_in_every_successful_response_is_a_problem_until_lines_come(string end)
    {
        PutPod("""{"running": {}}""");
        Cluster.WritePart("web", Start, "failed to create fsnotify watcher" + end, isFirst: false);
        Cluster.EndsLogs = true;
        Cluster.OnAsked = _ => Clock.Skip(TimeSpan.FromSeconds(31));
        await StartAsync(Target("web"));
        Assert.Contains("fsnotify", (await Host.ReportedAsync("kubernetes.log_unreadable"))["error"]);

        Cluster.Restart("web");
        Write(0, 1);

        Assert.Equal(["line 0"], await Receiver.LinesAsync(1));
        await Host.ReportedLastAsync("1 container targets");
    }

    [Fact]
    public async Task An_error_in_the_log_of_a_container_between_two_runs_is_no_problem()
    {
        PutPod("""{"waiting": {}}""");
        Cluster.WritePart("web", Start, "unable to retrieve container logs", isFirst: false);
        Cluster.EndsLogs = true;
        Cluster.OnAsked = _ => Clock.Skip(TimeSpan.FromSeconds(31));

        await StartAsync(Target("web"));
        await Cluster.AskedAsync("/log", times: 4);

        Assert.Empty(Host.Codes);
    }

    private void PutPod(string state) => Cluster.Put(KubernetesTargetsTests.Pods, $$"""
        {
          "metadata": {"name": "p", "namespace": "shop", "uid": "uid-p"},
          "status": {"phase": "Running", "containerStatuses": [{"name": "web", "state": {{state}} }]}
        }
        """);
}
