using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.Collect.Kubernetes;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

[Trait("Kind", "Slow")]
public sealed class KubernetesMatrixTests : TailMatrixTrial
{
    private const string Pod = """
        {
          "metadata": {"name": "p", "namespace": "shop", "uid": "u"},
          "spec": {"containers": [{"name": "web"}]},
          "status": {
            "phase": "Running", "podIP": "127.0.0.1", "containerStatuses": [{"name": "web", "state": {"running": {}}}]
          }
        }
        """;

    private FakeCluster _cluster = null!;
    private string _client = "";
    private volatile string _fault = "";
    private int _count;

    protected override string Source => $$"""
        discovery.kubernetes "d" {
          role = "pod"
          {{_client}}
        }
        loki.source.kubernetes "s" {
          targets = discovery.kubernetes.d.targets
          client { {{_client}} }
          {{Forward}}
        }
        """;

    public override async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        (_client, _cluster.Intercept) = ($"api_server = \"{_cluster.Client.ApiServer}\"", AnswerAsync);
        _cluster.Put(KubernetesTargetsTests.Pods, Pod);
    }

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        await _cluster.DisposeAsync();
    }

    [Fact]
    [Provokes("kubernetes.client_unusable")]
    public async Task An_absent_kubeconfig_is_a_problem_until_it_appears()
    {
        _client = $"kubeconfig_file = \"{Folder}/kubeconfig\"";
        await StartSourceAsync();
        await ExpectProblemsAsync("kubernetes.client_unusable");

        await File.WriteAllTextAsync($"{Folder}/kubeconfig", $$"""
            current-context: c
            contexts: [{name: c, context: {cluster: c, user: u} }]
            clusters: [{name: c, cluster: {server: "{{_cluster.Client.ApiServer}}"} }]
            users: [{name: u, user: {token: t} }]
            """);

        await ExpectRecoveryAsync();
    }

    [Theory]
    [InlineData("expired", "kubernetes.unauthorized")]
    [InlineData("denied", "kubernetes.forbidden", "kubernetes.log_forbidden")]
    [InlineData("cut", "kubernetes.unreachable")]
    [InlineData("no pods", "kubernetes.resource_unknown")]
    [InlineData("error in watch", "kubernetes.api_failed")]
    [InlineData("watch hangs", "kubernetes.unreachable")]
    [InlineData("no log", "kubernetes.log_unreadable")]
    [InlineData("error in log", "kubernetes.log_unreadable")]
    [InlineData("log stalls", "kubernetes.log_unreadable")]
    [InlineData("log hangs", "kubernetes.log_unreadable")]
    [Provokes("kubernetes.unauthorized", "kubernetes.forbidden", "kubernetes.log_forbidden", "kubernetes.unreachable",
        "kubernetes.resource_unknown", "kubernetes.api_failed", "kubernetes.log_unreadable")]
    public async Task A_fault_after_the_start_is_a_problem_until_it_is_removed(string fault, params string[] codes)
    {
        await StartHealthyAsync();

        _fault = fault;
        _cluster.Break();
        await WriteAsync(1);
        await ExpectProblemsAsync(codes);
        _fault = "";

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_connection_that_stalls_is_replaced()
    {
        await StartHealthyAsync();

        _cluster.RotateLogs();

        await ExpectRecoveryAsync();
    }

    [Fact]
    public async Task A_quiet_log_keeps_its_connection_although_its_last_line_has_a_later_part()
    {
        await StartHealthyAsync();
        Step = TimeSpan.FromSeconds(0.5); // a check that times out would replace the connection
        var later = $"{Time.GetUtcNow().AddSeconds(1).UtcDateTime:yyyy-MM-dd'T'HH:mm:ss}.000000000Z the rest\n";
        _cluster.Intercept = (context, closed) =>
            context.Request.Query["tailLines"] == "1" ? context.Response.WriteAsync(later, closed) : null;

        await StayHealthyAsync(2 * AlarmTime);

        Assert.Contains(_cluster.Asked, request => request.Contains("/log?timestamps") && request.Contains("since"));
        Assert.Single(_cluster.Asked, request => request.Contains("follow=true"));
    }

    [Fact]
    public async Task A_deleted_pod_and_a_broken_connection_raise_no_alarm()
    {
        await StartHealthyAsync();
        await StayHealthyAsync(TimeSpan.FromSeconds(20));

        _fault = "no log";
        _cluster.Delete(KubernetesTargetsTests.Pods, Pod);
        _cluster.Break();

        await StayHealthyAsync(AlarmTime);
    }

    [Theory]
    [InlineData("running", true)]
    [InlineData("running", false)]
    [InlineData("blocked", true)]
    [InlineData("stopped", true)]
    [InlineData("stopped", false)]
    public async Task The_last_lines_before_a_restart_arrive_even_if_the_status_lags(string weir, bool isStatusNew)
    {
        await InterruptAsync(weir);
        await WriteAsync(1);
        Restart(isStatusNew ? 1 : 0);

        await ResumeAsync(weir);
        if (isStatusNew) await ExpectLineAsync($"line {_count} "); // although the new run is silent

        await ExpectRecoveryAsync();
        PutStatus(restarts: 1);
        _cluster.Break();
        await ExpectRecoveryAsync();
        await StayHealthyAsync(TimeSpan.FromSeconds(20));
        Assert.Empty(Faults);
    }

    [Theory]
    [InlineData("running", 3)]
    [InlineData("blocked", 3)]
    [InlineData("stopped", 3)]
    [InlineData("running", 0)]
    [InlineData("stopped", 0)]
    [Provokes("loss.pod_log_removed")]
    public async Task A_skipped_run_or_a_position_that_was_rotated_away_is_a_loss(string weir, int restarts)
    {
        await InterruptAsync(weir);
        for (var run = 1; run <= restarts; run++)
        {
            await WriteAsync(1);
            Restart(run);
        }

        _cluster.ReplaceFile("web");
        await WriteAsync(1);
        // A request from before that line must fail too. If it got the line, the log could have been cleared.
        var attempts = CountAttempts();
        if (weir == "running") await UntilAsync("another attempt", () => CountAttempts() > attempts);
        await ResumeAsync(weir);

        await ExpectProblemsAsync("loss.pod_log_removed");
        await ExpectLineAsync($"line {_count} ");
        if (restarts > 0) Assert.Equal($"line {_count - 1} ", Lines[^2]);

        int CountAttempts() => _cluster.Asked.Count(path => path.EndsWith("pods/p", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_run_whose_end_is_not_served_any_more_is_a_note()
    {
        await InterruptAsync("stopped");
        Restart(1);
        await WriteAsync(1);
        Restart(2);

        await ResumeAsync("stopped");

        await ExpectRecoveryAsync();
        await ExpectNoteAsync();
    }

    [Fact]
    public async Task A_previous_run_that_keeps_failing_does_not_hold_up_the_current_one()
    {
        await InterruptAsync("stopped");
        Restart(1);
        _cluster.Intercept = (context, _) =>
            context.Request.Query["previous"] == "true" ? Task.FromResult(context.Response.StatusCode = 500) : null;

        await ResumeAsync("stopped");

        await ExpectRecoveryAsync();
        await ExpectNoteAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_run_that_ended_before_its_pod_was_found_is_read_unless_it_is_history(bool isHistory)
    {
        _cluster.Delete(KubernetesTargetsTests.Pods, Pod);
        if (!isHistory) await StartSourceAsync();
        await UntilAsync("discovery", () => isHistory || _cluster.Asked.Any(one => one.Contains("watch=true")));
        await WriteAsync(1);
        Restart(1);
        await WriteAsync(1);
        Time.Skip(TimeSpan.FromSeconds(2));
        if (isHistory) await StartSourceAsync();

        await ExpectLineAsync("line 2 ");

        Assert.Equal(isHistory ? 1 : 2, Lines.Count);
    }

    [Fact]
    public async Task A_rotation_by_an_old_kubelet_is_no_loss()
    {
        _cluster.GitVersion = "v1.28.9";
        await StartHealthyAsync();

        _cluster.ReplaceFile("web");

        await ExpectRecoveryAsync();
        await StayHealthyAsync(TimeSpan.FromSeconds(20));
    }

    [Theory]
    [InlineData("running")]
    [InlineData("stopped")]
    public async Task A_pod_that_is_replaced_unseen_is_a_note(string weir)
    {
        await InterruptAsync(weir);
        _cluster.Put(KubernetesTargetsTests.Pods, Pod.Replace("\"u\"", "\"next\""));
        _cluster.ReplaceFile("web");

        await ResumeAsync(weir);

        await ExpectRecoveryAsync();
        await ExpectNoteAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_pod_that_is_deleted_with_a_backlog_is_read_from_its_connection_or_is_a_loss(bool isStopped)
    {
        await InterruptAsync("blocked");
        await WriteAsync(5);
        var checks = _cluster.Asked.Count(one => one.Contains("tailLines"));
        await UntilAsync("two checks", () => _cluster.Asked.Count(one => one.Contains("tailLines")) > checks + 1);
        if (isStopped) await StopAsync();

        _fault = "no log";
        _cluster.Delete(KubernetesTargetsTests.Pods, Pod);

        if (isStopped) await StartSourceAsync();
        await (isStopped ? ExpectProblemsAsync("loss.pod_log_removed") : ExpectLineAsync($"line {_count} "));
        if (!isStopped) await StayHealthyAsync(TimeSpan.FromSeconds(40));
    }

    protected override Task AppendAsync(IReadOnlyList<(DateTimeOffset Time, string Text)> lines)
    {
        foreach (var (time, text) in lines) _cluster.Write("web", time, text);
        _count += lines.Count;
        return Task.CompletedTask;
    }

    /// <summary>Reads some lines, and then keeps Weir from reading more.</summary>
    private async Task InterruptAsync(string weir)
    {
        await WriteAsync(1);
        await StartSourceAsync(weir == "blocked" ? 1 : 100_000);
        await ExpectRecoveryAsync();
        if (weir == "stopped") await StopAsync();
        else if (weir == "running")
        {
            _fault = "cut";
            _cluster.Break();
            await ExpectProblemsAsync("kubernetes.unreachable");
        }
        else
        {
            await WriteAsync(60);
            await UntilAsync("a backlog", () => Running.Running().Any(one => one.Progress?.Lag > TimeSpan.Zero));
        }
    }

    private async Task ResumeAsync(string weir)
    {
        Time.Skip(TimeSpan.FromSeconds(2));
        _fault = "";
        if (weir == "stopped") await StartSourceAsync();
    }

    /// <param name="restarts">What the pod's status says afterwards.</param>
    private void Restart(int restarts)
    {
        _cluster.Restart("web");
        if (restarts > 0) PutStatus(restarts);
    }

    private void PutStatus(int restarts) => _cluster.Put(KubernetesTargetsTests.Pods, Pod.Replace("\"state\"", $$"""
        "restartCount": {{restarts}}, "containerID": "c{{restarts}}",
        "lastState": {"terminated": {"finishedAt": "{{Time.GetUtcNow():O}}"} }, "state"
        """));

    private async Task ExpectNoteAsync()
    {
        await UntilAsync("the note", () => Faults.Any(fault => fault is { Code: "source.gap", Subject: "shop/p:web" }));
        await ExpectHealthyAsync();
    }

    private Task? AnswerAsync(HttpContext context, CancellationToken closed) =>
        (_fault, Path.GetFileName(context.Request.Path.Value)) switch
        {
            ("expired", _) => Task.FromResult(context.Response.StatusCode = 401),
            ("denied", _) => Task.FromResult(context.Response.StatusCode = 403),
            ("cut", _) => throw new OperationCanceledException(),
            ("no pods", "pods") or ("no log", "log") => Task.FromResult(context.Response.StatusCode = 404),
            ("watch hangs", "pods") or ("log hangs", "log") => Task.Delay(Timeout.Infinite, closed),
            ("log stalls", "log") when context.Request.Query["follow"] == "true" =>
                Task.WhenAll(context.Response.Body.FlushAsync(closed), Task.Delay(Timeout.Infinite, closed)),
            ("error in watch", "pods") =>
                context.Response.WriteAsync("""{"type":"ERROR","object":{"code":500}}""", closed),
            ("error in log", "log") => context.Response.WriteAsync("failed to create fsnotify watcher", closed),
            _ => null,
        };
}
