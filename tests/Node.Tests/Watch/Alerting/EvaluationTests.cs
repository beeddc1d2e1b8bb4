using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Counting;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class EvaluationTests
{
    private const string Errors = """sum by (app) (count_over_time({app=~".+"} |= "error" [1m]))""";
    private const string Absent = """absent_over_time({app="shop"}[1m])""";
    private const string ByRequest = """sum by (id) (count_over_time({app="shop"} | logfmt [10s])) > 0""";

    [Fact]
    public void Counts_and_pending_and_firing_alerts_survive_a_failover()
    {
        var fleet = new SimulatedFleet($"{Errors} > 2", "for: 20s, keep_firing_for: 2m");
        for (var host = 0; host < 3; host++)
        {
            fleet.Write(host, ["error", "fine"]);
            fleet.Run();
            fleet.FailOver();
        }

        Assert.Empty(fleet.Firing);
        fleet.Run(20);
        Assert.Equal(3, Assert.Single(fleet.Firing).Value);
        fleet.FailOver();
        fleet.Run(120);
        Assert.Single(fleet.Firing);
        fleet.Run(30);
        Assert.Equal([true, false], fleet.Sent.Select(message => message.IsFiring));
    }

    [Fact]
    public void A_missing_host_holds_only_its_own_alerts_until_it_is_retired()
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");
        fleet.Write(0, ["error"]);
        fleet.Write(1, ["error"], app: "blog");
        fleet.Run();

        fleet.Hosts[0].CutOff();
        fleet.FailOver();
        fleet.Run(300);
        Assert.Equal("shop", Assert.Single(fleet.Firing).Labels["app"]);

        fleet.Retired.Add("h0");
        fleet.Run();
        Assert.Empty(fleet.Firing);
    }

    [Theory]
    [InlineData(Absent)]
    [InlineData("""(sum(count_over_time({app="shop"}[1m])) or vector(0)) < 1""")]
    public void Absence_needs_a_full_window_after_a_start_and_after_a_long_downtime(string expression)
    {
        var fleet = new SimulatedFleet(expression);
        fleet.Run(50);
        fleet.FailOver(downSeconds: 600);
        fleet.Run(50);
        Assert.Empty(fleet.Sent);

        fleet.Run(20);
        Assert.Single(fleet.Firing);
    }

    [Fact]
    [Provokes("alert.older_node")]
    public void Absence_waits_two_minutes_for_a_host_that_is_too_old_to_count_and_names_it()
    {
        var fleet = new SimulatedFleet(Absent);
        fleet.Hosts[0].State.Alerting = null;
        fleet.Run(120);
        Assert.Empty(fleet.Sent);
        Assert.Equal("alert.older_node", Assert.Single(fleet.Faults).Code);

        fleet.Run();
        Assert.StartsWith("h0 ", Assert.Single(fleet.Firing).Annotations["missing_counts"], StringComparison.Ordinal);
    }

    [Fact]
    public void A_host_cannot_hide_the_absence_of_another_tenant()
    {
        var fleet = new SimulatedFleet(Absent);
        fleet.Hosts[0].State.GrantedTenants.Add("a");
        fleet.Write(0, ["line"], "a");
        fleet.Write(1, ["line"], "b");
        fleet.Run(40);

        fleet.Write(0, ["forged"], "b");
        fleet.Run();
        fleet.Hosts[0].CutOff();
        fleet.Run(30);

        Assert.Equal("b", Assert.Single(fleet.Firing).Tenant);
    }

    [Fact]
    public void A_host_cannot_raise_an_alert_of_another_tenant_or_subtract_from_one()
    {
        var fleet = new SimulatedFleet(
            """sum by (tenant, alertname) (count_over_time({app="shop"} | logfmt [1m])) > 0""");
        fleet.Hosts[0].State.GrantedTenants.Add("a");
        fleet.Write(0, ["forged"], "b");
        fleet.Write(0, ["tenant=b alertname=Other"], "a");
        fleet.Run();
        fleet.ChangeReport = report => report.Series.ToList().ForEach(series => series.Values[0] = -5);
        fleet.Write(1, ["tenant=b alertname=Other"], "a");
        fleet.Run();

        var labels = Assert.Single(fleet.Firing).Labels;
        Assert.Equal(("a", "Test"), (labels["tenant"], labels["alertname"]));
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void An_outage_on_5000_hosts_is_one_message_and_so_is_its_end()
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");
        foreach (var count in (int[])[10, 1990, 3000])
        {
            fleet.Problems.AddRange(Enumerable.Range(fleet.Problems.Count, count).Select(i =>
                new Problem(ProblemLevel.Error, $"web-{i}", "loki", "", "down", "start it", null) { Code = "x.down" }));
            fleet.Run();
        }

        fleet.Run(400);
        Assert.StartsWith("5,000 alerts", ChatText.CreateBody(Assert.Single(fleet.Sent)), StringComparison.Ordinal);
        fleet.Problems.RemoveRange(0, 50);
        fleet.Run(20);
        fleet.Problems.Clear();
        fleet.Run(400);
        Assert.Equal([true, false], fleet.Sent.Select(message => message.IsFiring));
    }

    [Theory]
    [InlineData("loki", 2)]
    [InlineData("mimir", 1)]
    public void An_outage_whose_cause_changes_is_not_resolved_before_it_fires_again(string subject, int resolvedAt)
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");
        fleet.Problems.Add(new Problem(ProblemLevel.Error, "web-1", "loki", "", "", "", null) { Code = "x.denied" });
        fleet.Run(400);

        fleet.Problems[0] = fleet.Problems[0] with { Code = "x.down", Subject = subject };
        fleet.Run(400);

        Assert.Equal(3, fleet.Sent.Count);
        Assert.False(fleet.Sent[resolvedAt].IsFiring);
    }

    [Theory]
    [InlineData("shop", "", false)]
    [InlineData("shop", "shop", false)]
    [InlineData("shop", "ads", true)]
    [InlineData("", "shop", true)]
    public void Earlier_lines_without_a_tenant_belong_to_the_default_tenant(
        string defaultTenant, string tenant, bool areSeveral)
    {
        var fleet = new SimulatedFleet($"{Errors} > 1");
        fleet.Write(0, ["error"]);
        fleet.Run(30);

        fleet.DefaultTenant = defaultTenant;
        fleet.FailOver();
        fleet.Run(60);
        fleet.Write(0, ["error"], tenant);
        fleet.Run(30);

        Assert.Equal(areSeveral, fleet.State.List().HasSeveralTenants);
    }

    [Fact]
    public void Tenants_that_are_gone_make_room_for_new_ones()
    {
        var fleet = new SimulatedFleet($"{Errors} > 1");
        for (var tenant = 0; tenant < AlertLimits.TenantsMax; tenant++) fleet.Write(0, ["error"], $"old-{tenant}");
        fleet.Run(900);

        fleet.Write(0, ["error", "error"], "new");
        fleet.Run(30);

        Assert.Equal("new", Assert.Single(fleet.Firing).Tenant);
    }

    [Fact]
    public void A_million_matching_lines_are_one_series_and_one_message()
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");

        fleet.Write(0, Enumerable.Repeat("error", 1_000_000));
        fleet.Run(30);

        Assert.Equal(1_000_000, Assert.Single(Assert.Single(fleet.Sent).Alerts).Value);
        Assert.InRange(fleet.State.Serialize().Length, 1, 2000);
    }

    [Fact]
    [Provokes("alert.too_many_groups")]
    [Trait("Kind", "Slow")]
    public void Grouping_by_request_id_is_bounded_and_does_not_hide_another_tenant()
    {
        var fleet = new SimulatedFleet(ByRequest);
        for (var round = 0; round < 3; round++)
        {
            fleet.Write(0, Enumerable.Range(0, 20_000).Select(i => $"id={round}-{i}"), "a");
            fleet.Write(0, ["id=1"], "b");
            fleet.Run();
            Assert.Equal(CountLimits.GroupsMax + 1, fleet.Snapshot.Counts.Count);
            Assert.InRange(fleet.Firing.Count, 2, AlertLimits.AlertsEachMax + 2);
        }

        Assert.Equal(["a", "b"], fleet.Sent.Select(message => message.Tenant).Order());
        Assert.Equal("alert.too_many_groups", Assert.Single(fleet.Faults).Code);
    }

    [Fact]
    [Provokes("alert.queue_full")]
    [Trait("Kind", "Slow")]
    public void Alerts_that_resolve_while_the_receiver_is_down_are_sent_later_up_to_a_limit()
    {
        var fleet = new SimulatedFleet(ByRequest) { IsReceiverDown = true };
        fleet.Write(0, ["id=1"], "quiet");
        for (var round = 0; round < 30; round++)
        {
            fleet.Write(0, Enumerable.Range(0, 100).Select(i => $"id={round}-{i}"), "noisy");
            fleet.Run(20);
        }

        Assert.InRange(fleet.Snapshot.Resolved.Count, 1, AlertLimits.QueuedMax);
        fleet.FailOver();
        fleet.IsReceiverDown = false;
        fleet.Run(20);

        Assert.Equal(
            ["noisy False", "noisy True", "quiet False", "quiet True"],
            fleet.Sent.Select(message => $"{message.Tenant} {message.IsFiring}").Order());
        Assert.Equal("alert.queue_full", Assert.Single(fleet.Faults).Code);
    }

    [Fact]
    [Provokes("alert.rule_failed")]
    public void An_expression_that_fails_is_reported()
    {
        var fleet = new SimulatedFleet($"""label_replace({Errors}, "app", "same", "app", ".*")""");
        fleet.Write(0, ["error"]);
        fleet.Write(0, ["error"], app: "blog");

        fleet.Run();

        Assert.Equal("alert.rule_failed", Assert.Single(fleet.Faults).Code);
    }
}
