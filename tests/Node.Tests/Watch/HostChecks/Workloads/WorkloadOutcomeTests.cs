using Weir.Node.Watch.HostChecks.Workloads;
using Weir.Protocol.Cluster;
using static Weir.Node.Tests.Watch.HostChecks.Workloads.ClusterObjects;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>Workloads that do not work although no container reports an error, and routine that looks alike.</summary>
public sealed class WorkloadOutcomeTests
{
    private static readonly string OfSet = Owner("StatefulSet", "db");

    private readonly ClusterRig _rig = new();

    private string Summary => _rig.Sent[0].Annotations["summary"];

    [Theory]
    [InlineData("Liveness", "app", 1, 1, true)]
    [InlineData("Startup", "app", 1, 1, true)]
    [InlineData("Liveness", "app", 30, 3, true)]
    [InlineData("Liveness", "app", 30, 1, false)]
    [InlineData("Liveness", "app", 70, 3, false)]
    [InlineData("Startup", "app", 30, 30, false)]
    [InlineData("Readiness", "app", 1, 3, false)]
    [InlineData("Liveness", "proxy", 1, 3, false)]
    public void An_exit_with_0_is_a_crash_if_a_probe_has_forced_it(
        string probe, string container, int ago, int count, bool isCrash)
    {
        _rig.PutPod("p", "", _rig.BackOff(0, "Completed", ranFor: 80));
        _rig.Judge();
        _rig.Warn($"Pod/p/{container}", "Unhealthy", $"{probe} probe failed: 500", ago, count);
        _rig.Run();

        Assert.Equal(isCrash ? "WorkloadCrashing critical" : "", _rig.ListSent("p"));
        Assert.Equal(isCrash ? ServiceCondition.Crashing : ServiceCondition.Up, _rig["p"].Condition);
        if (isCrash) Assert.Contains("probe failed: 500", Summary);
    }

    [Theory]
    [InlineData(true, "WorkloadCrashing critical")]
    [InlineData(false, "")]
    public void A_loop_of_probe_kills_outlasts_its_events_and_a_worker_stays_silent(bool isKilled, string sent)
    {
        if (isKilled) _rig.Warn("Pod/p/app", "Unhealthy", "Liveness probe failed", count: 3);
        _rig.Warn("Pod/p/app", "BackOff", "Back-off restarting failed container", count: 40);
        for (var i = 0; i < 15; i++)
        {
            _rig.PutPod("p", "", _rig.BackOff(0, "Completed", ranFor: 80));
            _rig.Run(300);
            _rig.Put("Pod", "p", status: $$"""
                'phase': 'Running', {{_rig.Condition("Ready", false, ago: 300)}}
                'containerStatuses': [{'name': 'app', 'state': {'running': {'startedAt': {{_rig.Ago(0)}} } } }]
                """);
            _rig.Run(10);
            _rig.PutPod("p", "", Running);
            _rig.Run(70);
        }

        Assert.Equal(sent, _rig.ListSent("p"));
    }

    [Theory]
    [InlineData(1, false, "WorkloadStuck warning")]
    [InlineData(1, true, "")]
    [InlineData(0, false, "WorkloadDown critical")]
    [InlineData(0, true, "WorkloadDown critical")]
    public void An_unready_pod_has_15_minutes_unless_it_is_a_standby(int ready, bool isStandby, string sent)
    {
        _rig.PutSet(ready + 1, ready, isStandby ? "'annotations': {'weir/standby': 'true'}" : "");
        _rig.PutPod("db-0", OfSet, Unready, age: 0);
        _rig.Warn("Pod/db-0/app", "Unhealthy", "Readiness probe failed: http://a/b?token=canary refused");
        _rig.Run(890);
        Assert.Empty(_rig.Sent);

        _rig.ReplaceWatcher();
        _rig.Run(10);

        Assert.Equal(sent, _rig.ListSent("db"));
        Assert.Equal(sent.Length == 0, _rig["db"].Condition == ServiceCondition.Up);
        if (sent.Length > 0) Assert.Contains("Readiness probe failed: http://a/b refused", Summary);
    }

    [Theory]
    [InlineData(true, "")]
    [InlineData(false, "WorkloadStuck warning")]
    public void Hours_of_scaling_raise_nothing_while_new_pods_become_ready(bool makesProgress, string sent)
    {
        _rig.PutSet(wanted: 30, ready: 1);
        for (var i = 2; i < 20; i++)
        {
            _rig.PutPod($"db-{i}", OfSet, Unready, age: 0);
            _rig.Run(600);
            if (makesProgress) _rig.PutPod($"db-{i}", OfSet, Running, age: 600);
            else _rig.Remove("Pod", $"db-{i}");
        }

        Assert.Equal(sent, _rig.ListSent("db"));
    }

    [Theory]
    [InlineData(60, "WorkloadDown critical, resolved")]
    [InlineData(120, "WorkloadDown critical, resolved, WorkloadStuck warning")]
    public void Pods_may_recover_one_by_one_from_a_long_outage(int seconds, string sent)
    {
        _rig.PutSet(wanted: 2, ready: 0);
        _rig.PutPod("db-0", OfSet, Unready);
        _rig.PutPod("db-1", OfSet, Unready);
        _rig.Run(3600);

        _rig.PutPod("db-1", OfSet, Running);
        for (var i = 0; i < seconds / 60; i++) _rig.Run(60);

        Assert.Equal(sent, _rig.ListSent("db"));
    }

    [Fact]
    public void Two_workers_in_one_pod_may_rest_in_turns()
    {
        var rest = _rig.BackOff(0, "Completed", ranFor: 80);
        _rig.Put("Pod", "p", status: $$"""
            'phase': 'Running', 'startTime': {{_rig.Ago(3600)}}, {{_rig.Condition("Ready", false, ago: 1000)}}
            'containerStatuses': [{'name': 'a', {{rest}} }, {'name': 'b', {{Running}} }]
            """);
        _rig.Run(300);

        Assert.Empty(_rig.Sent);
    }

    [Fact]
    public void A_pod_may_take_its_grace_period_to_end()
    {
        _rig.PutSet(wanted: 2, ready: 1);
        _rig.PutPod("db-0", $"{OfSet} 'deletionTimestamp': {_rig.Ago(-3600)},", Unready);
        _rig.Run(3600);
        Assert.Empty(_rig.Sent);

        _rig.Run(900);

        Assert.Equal("WorkloadStuck warning", _rig.ListSent("db"));
    }

    [Theory]
    [InlineData(0, "WorkloadDown critical")]
    [InlineData(1, "WorkloadStuck warning")]
    public void A_finding_names_the_finalizer_that_holds_a_pod(int ready, string sent)
    {
        _rig.PutSet(wanted: ready + 1, ready);
        _rig.PutPod("db-0", $"{OfSet} 'deletionTimestamp': {_rig.Ago(0)}, 'finalizers': ['a.io/backup'],", Unready);
        _rig.Run(900);

        Assert.Equal(sent, _rig.ListSent("db"));
        Assert.Contains("a.io/backup", Summary);
        Assert.Contains("describe pod/db-0", _rig.Sent[0].Annotations["remedy"]);
    }

    [Fact]
    public void A_crash_of_a_DaemonSet_names_its_node()
    {
        _rig.Put("DaemonSet", "agent", status: "'desiredNumberScheduled': 1");
        _rig.PutPod("agent-x", Owner("DaemonSet", "agent"), _rig.BackOff());
        _rig.Run();

        Assert.Contains("n1", Summary);
        Assert.Contains("n1", _rig["agent"].Cause);
    }

    [Fact]
    public void A_CronJob_that_creates_no_Job_is_not_detected()
    {
        _rig.Put("CronJob", "db", spec: "'schedule': '* * * * *'");
        _rig.Run(86_400);

        Assert.Empty(_rig.Sent);
    }

    [Fact]
    public void A_node_that_is_not_ready_is_no_finding_by_itself()
    {
        _rig.Put("Node", "n1", status: _rig.Condition("Ready", false));
        _rig.Put("DaemonSet", "agent", status: "'desiredNumberScheduled': 1");
        _rig.PutPod("agent-x", Owner("DaemonSet", "agent"), Unready);
        _rig.Run(86_400);

        Assert.Empty(_rig.Sent);
    }

    [Fact]
    public void The_clock_of_a_DaemonSets_pod_begins_when_its_node_is_ready()
    {
        _rig.Put("DaemonSet", "agent", status: "'desiredNumberScheduled': 1");
        _rig.Put("Node", "n1");
        _rig.PutPod("agent-x", Owner("DaemonSet", "agent"), Unready);
        _rig.Run(3600);
        _rig.Put("Node", "n1", status: _rig.Condition("Ready", true));
        _rig.Run(110);
        Assert.Empty(_rig.Sent);

        _rig.Run(10);

        Assert.Equal("WorkloadDown critical", _rig.ListSent("agent"));
        Assert.Contains("n1", Summary);
    }

    [Theory]
    [InlineData("Evicted", 60, 60, "WorkloadCrashing warning, resolved")]
    [InlineData("Evicted", 60, 3600, "")]
    [InlineData("Evicted", 400, 400, "")]
    [InlineData("Terminated", 60, 60, "")]
    [InlineData("Preempting", 60, 60, "")]
    public void Three_evictions_of_successive_pods_are_a_crash_loop(string reason, int apart, int age, string sent)
    {
        _rig.PutSet(wanted: 1, ready: 1);
        for (var i = 0; i < 3; i++)
        {
            Assert.Empty(_rig.Sent);
            _rig.Put("Pod", "db-0", $"{OfSet} 'uid': '{i}', 'creationTimestamp': {_rig.Ago(age)}",
                status: $"'phase': 'Failed', 'reason': '{reason}', {_rig.Condition("DisruptionTarget", true)}");
            _rig.Remove("Pod", "db-0");
            _rig.Run(apart);
        }

        _rig.Run(500);
        Assert.DoesNotContain("resolved", _rig.ListSent("db"));
        _rig.Run(100);
        Assert.Equal(sent, _rig.ListSent("db"));
    }

    [Theory]
    [InlineData("Job", "db-1")]
    [InlineData("StatefulSet", "db")]
    public void Rejected_pods_are_a_finding_after_2_minutes(string kind, string name)
    {
        if (kind == "Job") _rig.Put(kind, name, Owner("CronJob", "db"));
        else _rig.PutSet(wanted: 2, ready: 1);
        _rig.Warn($"{kind}/{name}", "FailedCreate", "exceeded quota");
        _rig.Run(110);
        Assert.Empty(_rig.Sent);

        _rig.ReplaceWatcher();
        _rig.Run(10);

        Assert.Equal("WorkloadStuck warning", _rig.ListSent("db"));
        Assert.Contains("exceeded quota", Summary);
    }

    [Theory]
    [InlineData("fail fail fail run", "WorkloadStuck warning")]
    [InlineData("fail fail run fail fail run", "")]
    [InlineData("run run run run", "")]
    public void Three_runs_that_are_replaced_while_failing_are_a_finding_until_a_success(string runs, string sent)
    {
        const string Replace = "'concurrencyPolicy': 'Replace'";
        _rig.Put("CronJob", "db", spec: Replace);
        foreach (var (i, run) in runs.Split(' ').Index())
        {
            _rig.Remove("Job", $"db-{i - 1}");
            _rig.Put("Job", $"db-{i}", Owner("CronJob", "db"));
            _rig.Put("Pod", "p", $"{Owner("Job", $"db-{i}")} 'uid': '{i}'", "'restartPolicy': 'OnFailure'",
                $"'containerStatuses': [{{'name': 'app', {(run == "fail" ? _rig.BackOff() : Running)} }}], "
                + "'phase': 'Running'");
            _rig.Run(60);
        }

        _rig.ReplaceWatcher();
        _rig.Run();
        Assert.Equal(sent, _rig.ListSent("db"));

        _rig.Put("CronJob", "db", spec: Replace, status: $"'lastSuccessfulTime': {_rig.Ago(0)}");
        _rig.Run();
        Assert.Empty(_rig.Alerts.List().Active);
    }

    [Theory]
    [InlineData(9, "Unknown")]
    [InlineData(10, "Up")]
    public void A_custom_rollout_is_up_only_if_its_newest_ReplicaSet_serves(int serving, string condition)
    {
        for (var revision = 9; revision <= 10; revision++)
        {
            _rig.Put("ReplicaSet", $"api-{revision}",
                $"{Owner("Rollout", "api")} 'annotations': {{'rollout.argoproj.io/revision': '{revision}'}}",
                $"'replicas': {(revision == serving ? 1 : 0)}");
        }

        _rig.PutPod("p", Owner("ReplicaSet", $"api-{serving}"), Running);
        _rig.Run(3600);

        Assert.Equal(condition, _rig["api"].Condition.ToString());
        Assert.Empty(_rig.Sent);
    }

    [Theory]
    [InlineData(true, "finished")]
    [InlineData(false, "crashed")]
    public void The_end_of_a_sidecar_is_a_crash_only_before_the_end_of_its_Job(bool isDone, string reason)
    {
        _rig.Put("Pod", "p", "",
            "'restartPolicy': 'Never', 'initContainers': [{'name': 'proxy', 'restartPolicy': 'Always'}]", $$"""
            'phase': '{{(isDone ? "Succeeded" : "Running")}}',
            'initContainerStatuses': [{'name': 'proxy', {{End(143, ago: 0)}} }],
            'containerStatuses': [{'name': 'app', {{(isDone ? End(0, ago: 1) : Running)}} }]
            """);
        _rig.Run();

        Assert.Equal(reason, WorkloadInstances.Describe(_rig["p"], _rig.Now).Last().ExitReason);
        Assert.Equal(!isDone, WorkloadInstances.ListCrashes(_rig["p"].Workload).Any());

        string End(int code, int ago) =>
            $"'state': {{'terminated': {{'exitCode': {code}, 'finishedAt': {_rig.Ago(ago)}}}}}";
    }
}
