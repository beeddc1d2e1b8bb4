namespace Weir.Node.Tests.Collect.Kubernetes;

/// <summary>Init containers that have finished, and run again.</summary>
[Trait("Kind", "Slow")]
public sealed class InitContainerTests : PodLogTrial
{
    [Fact]
    public async Task A_finished_init_container_is_left_until_discovery_shows_its_next_run()
    {
        Cluster.EndsLogs = true;
        PutFinishedInit(run: 0);
        Write(0, 2);
        var source = await StartAsync(TargetOfRun(0));
        await UntilEndedAsync(source);

        Cluster.Restart("web");
        Write(2, 2);
        PutFinishedInit(run: 1);
        await ApplyAsync(source, TargetOfRun(1));

        await Receiver.LinesAsync(4);
        await UntilEndedAsync(source);
        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], Receiver.Lines);
    }

    [Fact]
    public async Task An_init_container_whose_target_has_no_container_id_is_polled_for_its_next_run()
    {
        Cluster.EndsLogs = true;
        PutFinishedInit(run: 0);
        Write(0, 2);
        await StartAsync(Target("web"));
        await Cluster.AskedAsync("/log", times: 3);

        Cluster.Restart("web");
        Write(2, 2);
        PutFinishedInit(run: 1);

        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], await Receiver.LinesAsync(4));
    }

    private void PutFinishedInit(int run) => Cluster.Put(KubernetesTargetsTests.Pods, $$"""
        {
          "metadata": {"name": "p", "namespace": "shop", "uid": "uid-p"},
          "spec": {"initContainers": [{"name": "web"}]},
          "status": {"phase": "Running", "initContainerStatuses": [
            {"name": "web", "containerID": "cri://{{run}}", "restartCount": {{run}}, "state": {"terminated": {} } }]}
        }
        """);

    private static Dictionary<string, string> TargetOfRun(int run) =>
        new(Target("web")) { ["__meta_kubernetes_pod_container_id"] = $"cri://{run}" };
}
