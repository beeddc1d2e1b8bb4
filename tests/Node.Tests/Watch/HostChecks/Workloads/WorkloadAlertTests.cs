using Weir.Node.Watch.Alerting;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.HostChecks.Workloads;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.HostChecks.Workloads;

/// <summary>Who gets the findings about workloads, and when they end.</summary>
public sealed class WorkloadAlertTests
{
    [Theory]
    [InlineData("workloads", "", 1)]
    [InlineData("", "host_checks { workloads = true }", 1)]
    [InlineData("problems,host,units", "", 0)]
    [InlineData("", "host_checks { }", 0)]
    public void A_finding_is_always_listed_and_is_sent_on_request(string topics, string block, int sent)
    {
        var rig = Crash(new ClusterRig(null, topics, block));

        // A reader that is limited to tenants sees no alert without a tenant.
        Assert.Empty(Assert.Single(rig.Alerts.List().Active).Tenant);
        Assert.Equal(sent, rig.Sent.Count);
    }

    [Theory]
    [InlineData("StatefulSet", true)]
    [InlineData("DaemonSet", false)]
    public void A_finding_names_its_pod_and_its_count_only_while_they_are_current(string kind, bool needsDeletion)
    {
        var rig = new ClusterRig();
        rig.PutPod("db-0", ClusterObjects.Owner(kind, "db"), rig.BackOff());
        rig.Run();
        Assert.Equal(needsDeletion, rig.Sent[0].Annotations["remedy"].Contains("kubectl -n shop delete pod/db-0"));
        Assert.Equal("0 of 1", rig.Sent[0].Annotations["ready_replicas"]);

        rig.Remove("Pod", "db-0");
        rig.PutPod("db-1", ClusterObjects.Owner(kind, "db"), ClusterObjects.Running, age: 0);
        rig.Run();

        var held = Assert.Single(rig.Alerts.List().Active).Annotations;
        Assert.DoesNotContain("db-0", held["remedy"]);
        Assert.False(held.ContainsKey("ready_replicas"));
    }

    [Fact]
    public void A_finding_is_stored_where_older_writers_do_not_read_it()
    {
        var stored = AlertSnapshot.Parser.ParseFrom(Crash(new ClusterRig()).Alerts.Serialize());

        Assert.Empty(stored.Findings.Concat(stored.Active.Values));
        Assert.Single(stored.PlatformFindings);
    }

    [Fact]
    public void A_finding_stays_without_the_API_and_ends_an_hour_after_its_watcher()
    {
        var rig = Crash(new ClusterRig());
        rig.Coverage = Coverage.None;
        rig.Run(3600);
        WaitAnHour(new ClusterReport());
        Assert.Equal("WorkloadCrashing critical", rig.ListSent("p"));

        WaitAnHour();

        Assert.Equal("WorkloadCrashing critical, removed", rig.ListSent("p"));

        void WaitAnHour(params ClusterReport[] reports)
        {
            rig.Evaluate(reports);
            rig.Time.Advance(TimeSpan.FromHours(1));
            rig.Evaluate(reports);
        }
    }

    [Fact]
    public void Another_cluster_does_not_resolve_a_finding_and_a_second_watcher_does_not_repeat_it()
    {
        var rig = Crash(new ClusterRig());
        var own = new ClusterReport(rig.Review.Report) { Id = "one" };

        rig.Evaluate(new ClusterReport { Id = "other" });
        rig.Evaluate(own, own);

        Assert.Equal("WorkloadCrashing critical", rig.ListSent("p"));
    }

    [Theory]
    [InlineData("boom")]
    [InlineData(null)]
    public async Task A_new_finding_waits_briefly_for_the_error_from_the_node_of_its_pod(string? error)
    {
        var rig = Crash(new ClusterRig());
        var answer = new TaskCompletionSource<ContainerTrace?>();
        var asked = new List<string>();
        var errors = new PodErrors(AskAsync, () => { }, rig.Time);
        Assert.True(Complete().IsUnknown);

        if (error is null) rig.Time.Advance(TimeSpan.FromSeconds(5));
        else answer.SetResult(new ContainerTrace { Error = error });

        await Signals.PollAsync("the end of the search", () => !Complete().IsUnknown);
        Assert.Equal(error, Complete().Trace?.Error);
        Assert.Equal(["agent"], asked);

        Task<ContainerTrace?> AskAsync(string node, Request request, CancellationToken cancel)
        {
            asked.Add(node);
            return answer.Task.WaitAsync(cancel);
        }

        HostReading Complete()
        {
            var report = new HostReport { Clusters = { rig.Review.Report.Clone() } };
            errors.AddTo([new("watcher", "events", false, report), new CheckedNode("agent", "n1", false, new())]);
            return report.Clusters[0].Readings[0];
        }
    }

    [Fact]
    public void A_finding_keeps_the_error_of_its_pod_but_not_that_of_a_replaced_one()
    {
        var rig = Crash(new ClusterRig());
        var report = new ClusterReport(rig.Review.Report) { Id = "one" };
        report.Readings[0].Trace = new ContainerTrace { Error = "boom" };
        rig.Evaluate(report);
        rig.RestartEvaluator();
        rig.Run(60);
        Assert.Equal("boom", Assert.Single(rig.Alerts.List().Active).Example);

        rig.PutPod("p", "'uid': 'next',", rig.BackOff(), age: 2);
        rig.Run();

        Assert.Empty(Assert.Single(rig.Alerts.List().Active).Example);
        Assert.Equal(rig.Now - 3000, rig.Review.Report.Readings[0].RunStartedAt);
    }

    private static ClusterRig Crash(ClusterRig rig)
    {
        rig.PutPod("p", "", rig.BackOff());
        rig.Run();
        return rig;
    }
}
