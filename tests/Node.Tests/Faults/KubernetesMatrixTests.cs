using Microsoft.AspNetCore.Http;
using Weir.Node.Tests.Kubernetes;
using Weir.Support;

namespace Weir.Node.Tests.Faults;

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

    protected override Task AppendAsync(IReadOnlyList<(DateTimeOffset Time, string Text)> lines)
    {
        foreach (var (time, text) in lines) _cluster.Write("web", time, text);
        return Task.CompletedTask;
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
