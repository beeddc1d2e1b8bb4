using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Workloads;
using Weir.Node.Watch.HostChecks.Workloads.Facts;
using Weir.Protocol.Cluster;
using Weir.Support;
using static Weir.Node.Tests.Watch.HostChecks.Workloads.ClusterObjects;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>The situations that the recording of <see cref="RecordedClusterTests"/> lacks.</summary>
public sealed class WorkloadRulesTests
{
    private readonly ClusterRig _rig = new();

    [Theory]
    [InlineData("ReplicaSet", "cart-6d4cf56db6", "deployment/cart")]
    [InlineData("ReplicaSet", "cart-v2", "replicaset/cart-v2")]
    [InlineData("Job", "backup-29466720", "cronjob/backup")]
    [InlineData("Job", "migrate-2", "job/migrate-2")]
    [InlineData("Cluster", "postgres", "cluster/postgres")]
    [InlineData("Node", "n1", "pod/p")]
    public void A_missing_owner_is_named_by_the_reference(string kind, string owner, string workload)
    {
        _rig.PutPod("p", Owner(kind, owner) + "'labels': {'pod-template-hash': '6d4cf56db6'},", Running);
        _rig.Run();

        Assert.Equal(workload, Assert.Single(_rig.Review.States).Workload.Key.Resource);
    }

    [Theory]
    [InlineData(1, "Error", 600, "WorkloadCrashing critical")]
    [InlineData(0, "Completed", 5, "WorkloadCrashing critical")]
    [InlineData(0, "Completed", 60, "")]
    [InlineData(255, "Unknown", 600, "WorkloadDown critical")]
    public void A_back_off_is_a_crash_loop_only_after_a_crash(int code, string reason, int ranFor, string sent)
    {
        _rig.PutPod("p", "", _rig.BackOff(code, reason, ranFor));
        _rig.Run(300);

        Assert.Equal(sent, _rig.ListSent("p"));
    }

    [Theory]
    [InlineData(200, "WorkloadCrashing critical")]
    [InlineData(400, "")]
    public void Three_crashes_count_within_ten_minutes(int apart, string sent)
    {
        for (var i = 0; i < 3; i++)
        {
            _rig.PutPod("p", "", $"'state': {{'terminated': {{'exitCode': 1, 'finishedAt': {_rig.Ago(0)}}}}}");
            _rig.PutPod("p", "", Running);
            _rig.Run(apart);
        }

        Assert.Equal(sent, _rig.ListSent("p"));
        _rig.Run(600);
        Assert.Empty(_rig.Alerts.List().Active);
    }

    [Theory]
    [InlineData(true, false, 120)]
    [InlineData(true, true, 900)]
    [InlineData(false, false, 900)]
    public void A_new_watcher_keeps_the_delay_of_unready_pods(bool wasReady, bool isCordoned, int seconds)
    {
        _rig.Put("Node", "n1", spec: isCordoned ? "'unschedulable': true" : "");
        _rig.PutPod("p", "", Unready, age: wasReady ? 3600 : 0);
        _rig.Run(seconds - 2);
        Assert.Empty(_rig.Sent);

        _rig.ReplaceWatcher();
        _rig.Run(2);

        Assert.Equal("WorkloadDown critical", _rig.ListSent("p"));
        Assert.Equal(ServiceCondition.NoneReady, _rig["p"].Condition);
    }

    [Theory]
    [InlineData(2, "", 2, "Up")]
    [InlineData(1, "", 2, "Starting")]
    [InlineData(2, "", 1, "Starting")]
    [InlineData(2, "'rollingUpdate': {'partition': 1}", 1, "Up")]
    [InlineData(2, "'type': 'OnDelete'", 0, "Up")]
    public void A_rollout_is_over_when_its_strategy_has_nothing_to_update(
        int observed, string strategy, int updated, string condition)
    {
        _rig.Put("StatefulSet", "db", "'generation': 2", $"'replicas': 2, 'updateStrategy': {{{strategy}}}",
            $"'observedGeneration': {observed}, 'availableReplicas': 2, 'updatedReplicas': {updated}");
        _rig.PutPod("db-0", Owner("StatefulSet", "db"), Running);
        _rig.PutPod("db-1", Owner("StatefulSet", "db"), Running);
        _rig.Run();

        Assert.Equal(condition, _rig["db"].Condition.ToString());
    }

    [Theory]
    [InlineData("old", 3600, "Failing", false)]
    [InlineData("new", 0, "Failed", true)]
    public void Only_the_crash_of_a_new_pod_ends_a_check_and_names_the_rollout(
        string revision, int age, string result, bool namesRollout)
    {
        for (var generation = 1; generation <= 2; generation++)
        {
            _rig.Put("StatefulSet", "db", $"'generation': {generation}",
                $"'replicas': 1, 'template': {{'spec': {{'containers': [{{'image': 'db:{generation}'}}]}}}}",
                $"'observedGeneration': {generation}, 'updateRevision': 'new'");
        }

        var labels = $"'labels': {{'controller-revision-hash': '{revision}'}},";
        _rig.PutPod("db-0", Owner("StatefulSet", "db") + labels, _rig.BackOff(), age);
        _rig.Run();

        Assert.Equal(result, ServiceJudge.Judge(_rig["db"].Condition).Check.ToString());
        Assert.Equal(namesRollout, Assert.Single(_rig.Review.Report.Readings).Deploy is not null);
        var rollouts = _rig["db"].Workload.History.Rollouts;
        Assert.Equal(namesRollout, Deploys.FindBeforeError(rollouts, _rig.Now, "db-0") is not null);
    }

    [Theory]
    [InlineData(0, "JobFailed warning, removed")]
    [InlineData(60, "")]
    public void A_Job_that_failed_before_the_start_is_only_listed(int ago, string sent)
    {
        _rig.Put("Job", "migrate", status: _rig.Condition("Failed", true, ago));
        _rig.Run();
        Assert.Equal(ServiceCondition.Failed, _rig["migrate"].Condition);
        Assert.Equal(sent.Length == 0, _rig["migrate"].IsInherited);

        _rig.Remove("Job", "migrate");
        _rig.Run();

        Assert.Equal(sent, _rig.ListSent("migrate"));
    }

    [Fact]
    public void A_CronJob_stays_failed_without_its_Job_until_a_run_succeeds()
    {
        var scheduled = $"'lastScheduleTime': {_rig.Ago(5)},";
        _rig.Put("CronJob", "backup", status: $"{scheduled} 'lastSuccessfulTime': {_rig.Ago(900)}");
        _rig.Put("Job", "backup-1", Owner("CronJob", "backup"), status: _rig.Condition("Failed", true));
        _rig.Remove("Job", "backup-1");
        _rig.Run();
        _rig.ReplaceWatcher();
        _rig.Run(600);
        Assert.Equal("JobFailed warning", _rig.ListSent("backup"));

        _rig.Put("CronJob", "backup", status: $"{scheduled} 'lastSuccessfulTime': {_rig.Ago(0)}");
        _rig.Run();

        Assert.Equal("JobFailed warning, resolved", _rig.ListSent("backup"));
    }

    [Fact]
    public void A_Job_that_deletes_its_failed_pod_still_names_it()
    {
        _rig.Put("Job", "migrate");
        _rig.Put("Pod", "migrate-x", Owner("Job", "migrate"), "'restartPolicy': 'OnFailure'",
            $"'containerStatuses': [{{'name': 'app', {_rig.BackOff()} }}]");
        _rig.Run();
        Assert.Empty(_rig.Sent);

        _rig.Remove("Pod", "migrate-x");
        _rig.Put("Job", "migrate", status: _rig.Condition("Failed", true));
        _rig.Run();

        Assert.True(Assert.Single(_rig.Review.Report.Readings) is { Workload.Pod: "migrate-x", IsPruned: true });
    }

    [Theory]
    [InlineData("Unschedulable", 890, "")]
    [InlineData("Unschedulable", 900, "WorkloadStuck critical")]
    [InlineData("SchedulingGated", 900, "WorkloadStuck critical")]
    public void A_pod_may_wait_15_minutes_for_a_node(string reason, int seconds, string sent)
    {
        _rig.Put("Pod", "p", $"'creationTimestamp': {_rig.Ago(0)}",
            status: $"'conditions': [{{'type': 'PodScheduled', 'status': 'False', 'reason': '{reason}'}}]");
        _rig.Run(seconds);

        Assert.Equal(sent, _rig.ListSent("p"));
    }

    [Fact]
    public void Without_its_owners_a_crash_loop_is_found_and_nothing_is_called_up()
    {
        _rig.Coverage = Coverage.Pods;
        _rig.PutPod("a-0", Owner("StatefulSet", "a"), _rig.BackOff());
        _rig.PutPod("b-0", Owner("StatefulSet", "b"), Running);
        _rig.Run();

        Assert.Equal("WorkloadCrashing critical", _rig.ListSent("a"));
        Assert.Equal(ServiceCondition.Unknown, _rig["b"].Condition);
    }

    [Theory]
    [Provokes("kubernetes.node_without_agent")]
    [InlineData(true, 1, Running, 600, false)]
    [InlineData(true, 1, Unready, 290, false)]
    [InlineData(true, 1, Unready, 300, true)]
    [InlineData(false, 1, Unready, 600, false)]
    [InlineData(true, 1, "crashing", 0, true)]
    [InlineData(true, 1, null, 300, true)]
    [InlineData(true, 0, null, 600, false)]
    public void A_ready_node_needs_a_working_agent_if_the_DaemonSet_selects_it(
        bool isNodeReady, int wanted, string? container, int seconds, bool isProblem)
    {
        var rules = new AgentRules(new ObjectKey("DaemonSet", "shop", "agent"));
        _rig.Put("Node", "n1", status: _rig.Condition("Ready", isNodeReady, ago: 3600));
        _rig.Put("DaemonSet", "agent", status: $"'desiredNumberScheduled': {wanted}");
        if (container is not null)
            _rig.PutPod("agent-x", Owner("DaemonSet", "agent"), container == "crashing" ? _rig.BackOff() : container);
        _rig.Judge();

        rules.Review(_rig["agent"].Workload, _rig.Table.Nodes, _rig.Now);
        var faults = rules.Review(_rig["agent"].Workload, _rig.Table.Nodes, _rig.Now + 1000 * seconds);

        Assert.Equal(
            isProblem ? ["kubernetes.node_without_agent n1"] : [],
            faults.Select(fault => $"{fault.Code} {fault.Subject}"));
    }
}
