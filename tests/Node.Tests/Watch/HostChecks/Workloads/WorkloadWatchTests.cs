using Weir.Node.Collect.Kubernetes.Events;
using Weir.Node.Tests.Collect.Kubernetes;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Loops;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

public sealed class WorkloadWatchTests
{
    private const string Pods = "api/v1/pods", Deployments = "apis/apps/v1/deployments";

    [Theory]
    [Provokes("kubernetes.too_many_objects", "kubernetes.workloads_unchecked")]
    [InlineData(3, "", null)]
    [InlineData(2, "", "kubernetes.too_many_objects")]
    [InlineData(3, Pods, "kubernetes.workloads_unchecked")]
    public async Task A_watcher_that_cannot_work_says_so_and_lists_nothing(int limit, string forbidden, string? code)
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.StatusOf = path => path == forbidden ? 403 : 0;
        foreach (var name in "abc") cluster.Put(Pods, Create($"{name}"));

        await WatchAsync(cluster, limit, async watch =>
        {
            Assert.Equal(code, watch.ListFaults().SingleOrDefault()?.Code);
            Assert.Equal(code is null ? 6 : null, (await watch.ListAsync(_ => false))?.Count);
            Assert.Equal(code is null ? 0 : 1, watch.Read().Gaps.Count);
        });
    }

    [Fact]
    public async Task A_check_does_not_judge_a_generation_that_the_watch_has_not_brought()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Put(Deployments, Create("cart"));
        cluster.Intercept = (context, cancel) =>
            context.Request.Query["watch"] == "true" ? Task.Delay(Timeout.Infinite, cancel) : null;

        await WatchAsync(cluster, 10, async watch =>
        {
            await Signals.PollAsync("an unchanged workload", () => watch.CatchUpAsync("cart"));
            cluster.Put(Deployments, Create("cart", generation: 2));
            Assert.False(await watch.CatchUpAsync("cart"));
        });
    }

    [Fact]
    public async Task A_new_list_removes_what_was_deleted_meanwhile()
    {
        await using var cluster = await FakeCluster.StartAsync();
        cluster.Put(Pods, Create("a"));
        cluster.Put(Deployments, Create("cart"));
        var isAway = true;
        cluster.Intercept = (context, cancel) =>
            isAway && context.Request.Query["watch"] == "true" ? Task.Delay(Timeout.Infinite, cancel) : null;

        await WatchAsync(cluster, 10, async watch =>
        {
            cluster.Delete(Pods, Create("a"));
            cluster.ForgetHistory();
            isAway = false;
            cluster.Break();
            await Signals.PollAsync(
                "a list without the pod", async () => await watch.ListAsync(_ => false) is [{ Owner: "cart" }]);
        });
    }

    private static string Create(string name, int generation = 1) =>
        $$"""{"metadata": {"namespace": "shop", "name": "{{name}}", "generation": {{generation}} } }""";

    private static async Task WatchAsync(FakeCluster cluster, int limit, Func<WorkloadWatch, Task> check)
    {
        var options = new EventSourceOptions { Client = cluster.Client, Workloads = new WorkloadOptions() };
        var context = new PlatformContext(new Signal(), TimeProvider.System, null, () => { });
        var watch = new WorkloadWatch(options, context) { ObjectsMax = limit };
        using var stop = new CancellationTokenSource();
        var running = watch.RunAsync(stop.Token);
        try
        {
            await Signals.PollAsync("the first list", () =>
                watch.Read().CheckedPlatforms.Contains(PlatformKind.Kubernetes) || watch.ListFaults().Count > 0);
            await check(watch);
        }
        finally
        {
            await stop.CancelAsync();
            await Supervision.EndedAsync(running);
        }
    }
}
