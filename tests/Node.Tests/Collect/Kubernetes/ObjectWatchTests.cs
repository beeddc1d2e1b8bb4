using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Kubernetes.Api;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Watches that the server refuses, or leaves open without a word.</summary>
public sealed class ObjectWatchTests : IAsyncLifetime
{
    private const string Pods = KubernetesTargetsTests.Pods;

    private readonly ManualTime _deadlines = new();
    private readonly Signals _changed = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<string> _problems = new();
    private Task _running = Task.CompletedTask;
    private FakeCluster _cluster = null!;
    private KubernetesApi _api = null!;
    private ObjectWatch<Pod> _watch = null!;

    public async Task InitializeAsync()
    {
        _cluster = await FakeCluster.StartAsync();
        _cluster.Put(Pods, KubernetesTargetsTests.Pod("a"));
    }

    public async Task DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _api.Dispose();
        await _cluster.DisposeAsync();
        _stop.Dispose();
    }

    [Fact]
    public async Task All_requests_go_below_the_path_of_the_servers_address()
    {
        _cluster.Prefix = "/k8s/clusters/c-1";

        await StartAsync();

        Assert.Equal("shop/a", Assert.Single(_watch.Objects).Key);
    }

    [Theory]
    [InlineData(500)]
    [InlineData(504)]
    public async Task A_watch_that_the_server_ends_with_an_error_lists_again(int code)
    {
        await StartAsync();

        _cluster.ForgetHistory(code);
        _cluster.Put(Pods, KubernetesTargetsTests.Pod("b"));
        await _cluster.AskedAsync("limit=", times: 2);

        await _changed.UntilAsync("both pods", () => _watch.Objects.Count == 2 && _watch.Fault is null);
    }

    [Fact]
    public async Task A_watch_that_is_silent_beyond_its_time_is_a_problem_and_lists_again()
    {
        await StartAsync();

        _cluster.Put(Pods, KubernetesTargetsTests.Pod("b"));
        await _changed.UntilAsync("the watch to be open", () => _watch.Objects.Count == 2);
        _deadlines.Advance(await _deadlines.ArmedAsync(TimeSpan.FromSeconds(660)).WaitAsync(Signals.Patience));
        await _cluster.AskedAsync("limit=", times: 2);

        Assert.Contains(_problems, problem => problem.Contains("watch received no data", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(200, "text/html")]
    [InlineData(401, "text/plain")]
    public async Task A_redirect_to_a_login_server_is_named_instead_of_the_credentials(int status, string type)
    {
        await using var login = await FakeCluster.StartAsync();
        login.Intercept = (context, cancel) =>
        {
            context.Response.StatusCode = status;
            context.Response.ContentType = type;
            return context.Response.WriteAsync("<p>Sign in", cancel);
        };
        _cluster.Intercept = (context, _) =>
        {
            context.Response.Redirect($"{login.Client.ApiServer}/login");
            return Task.CompletedTask;
        };

        Start();
        await _changed.UntilAsync("a fault", () => _watch.Fault is not null);

        Assert.Equal("kubernetes.api_failed", _watch.Fault!.Code);
        Assert.Contains($"after a redirect to {login.Client.ApiServer}/login", _watch.Fault["error"]);
        Assert.Equal("use an address of the API server that does not redirect", _watch.Fault.Remedy);
    }

    private Task StartAsync()
    {
        Start();
        return _cluster.AskedAsync("watch=true");
    }

    private void Start()
    {
        _api = new KubernetesApi(KubernetesServer.Of(_cluster.Client, _ => null), _deadlines);
        _watch = new ObjectWatch<Pod>(_api, Pods, "", Note, TimeProvider.System);
        _running = _watch.RunAsync(_stop.Token);
    }

    private void Note()
    {
        _problems.Enqueue(_watch.Fault?["error"] ?? "");
        _changed.Raise();
    }
}
