using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Overview;
using Weir.Support;
using static Weir.Node.Tests.Watch.Alerting.SimulatedFleet;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Which messages the receivers get.</summary>
public sealed class IncidentTests
{
    private const string Panic = """sum(count_over_time({app="shop"} |= "panic" [10s])) > 0""";
    private const string ByPod = """sum by (team, pod) (count_over_time({app="shop"} | logfmt [5m])) > 0""";
    private const string ByValue = "labels: {severity: '{{ if gt $value 2.0 }}critical{{ else }}warning{{ end }}'}";

    private static readonly AlertingOptions AllTypes =
        new() { Receivers = [Receiver("ntfy"), Receiver("webhook"), Receiver("alertmanager")] };

    [Fact]
    public void A_second_incident_is_sent_at_once_and_a_third_is_announced_after_it_has_ended()
    {
        var fleet = new SimulatedFleet(Panic);
        for (var incident = 0; incident < 4; incident++)
        {
            fleet.Write(0, ["panic"]);
            fleet.Run(30);
        }

        fleet.FailOver();
        fleet.Run(180);
        Assert.Equal(["firing", "resolved", "firing", "resolved"], fleet.Told());

        fleet.Run(600);
        Assert.Equal(["firing", "resolved"], fleet.Told().Skip(4));
    }

    [Fact]
    public void Alertmanager_gets_a_missed_alert_as_firing_for_a_minute()
    {
        var fleet = new SimulatedFleet(AllTypes, Rule(Panic)) { IsReceiverDown = true };
        fleet.Write(0, ["panic"]);
        fleet.Run(30);

        fleet.IsReceiverDown = false;
        fleet.Run(60);
        Assert.Equal(["firing", "resolved"], fleet.Told("webhook"));
        Assert.Equal(["firing"], fleet.Told("alertmanager"));

        fleet.Run();
        Assert.Equal(["firing", "resolved"], fleet.Told("alertmanager"));
    }

    [Fact]
    public void A_new_severity_is_sent_at_once_without_a_new_pending_time()
    {
        var fleet = new SimulatedFleet(AllTypes, Rule(Panic, $"for: 20s, {ByValue}"));
        fleet.Run(30, () => fleet.Write(0, ["panic"]));

        fleet.Run(10, () => fleet.Write(0, ["panic", "panic", "panic"]));
        fleet.Run(20);

        Assert.Equal(["firing warning", "firing critical", "resolved critical"], fleet.Told("ntfy"));
        Assert.Equal(
            ["firing warning", "firing critical, resolved warning", "resolved critical"], fleet.Told("webhook"));
        Assert.Equal(fleet.Told("webhook"), fleet.Told("alertmanager"));
        var keys = fleet.Delivered.Where(one => one.Receiver == "webhook").SelectMany(one => one.Message.Alerts)
            .Select(alert => alert.Key).ToList();
        Assert.Equal([keys[0], keys[1], keys[0], keys[1]], keys);
        Assert.NotEqual(keys[0], keys[1]);
        Assert.Single(fleet.State.List().Resolved);
    }

    [Fact]
    public void A_severity_that_keeps_changing_waits_and_a_pager_still_hears_of_the_end()
    {
        var critical = new Dictionary<string, string> { ["severity"] = "critical" };
        var pager = Receiver("slack") with { Match = critical };
        var options = new AlertingOptions { Receivers = [Receiver("ntfy"), pager] };
        var fleet = new SimulatedFleet(options, Rule(Panic, ByValue));
        var round = 0;

        fleet.Run(210, () => fleet.Write(0, Enumerable.Repeat("panic", round++ % 2 == 0 ? 1 : 3)));
        Assert.Equal(["firing warning", "firing critical"], fleet.Told("ntfy"));
        Assert.Equal(["firing critical", "firing critical"], fleet.Told("slack"));

        fleet.Run(1200);
        Assert.All(options.Receivers, receiver =>
        {
            Assert.Equal("firing critical", fleet.Told(receiver.Name)[2]);
            Assert.StartsWith("resolved", fleet.Told(receiver.Name)[^1], StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Missing_counts_do_not_lower_the_severity()
    {
        var fleet = new SimulatedFleet(Panic, ByValue);
        fleet.Write(1, ["panic", "panic"]);
        fleet.Run(10, () => fleet.Write(0, ["panic"]));

        fleet.Hosts[1].Stop();
        fleet.Run(110, () => fleet.Write(0, ["panic"]));
        Assert.Equal(["firing critical"], fleet.Told());

        fleet.Run(20, () => fleet.Write(0, ["panic"]));
        Assert.Equal(["firing critical", "firing warning"], fleet.Told());
    }

    [Fact]
    public void Another_templated_label_changes_in_place()
    {
        var fleet = new SimulatedFleet(Panic, "labels: {lines: '{{ $value }}'}");
        var lines = 1;

        fleet.Run(600, () => fleet.Write(0, Enumerable.Repeat("panic", lines++)));

        Assert.Equal(["firing 1"], fleet.Told(label: "lines"));
        Assert.Equal("60", Assert.Single(fleet.Firing).Labels["lines"]);
    }

    [Fact]
    public void A_problem_that_becomes_an_error_is_sent_at_once()
    {
        var fleet = new SimulatedFleet(Panic);
        fleet.Problems.Add(new Problem(ProblemLevel.Warning, "web-1", "loki", "", "", "", null) { Code = "x.down" });
        fleet.Run(80);

        fleet.Problems[0] = fleet.Problems[0] with { Level = ProblemLevel.Error };
        fleet.Run();

        Assert.Equal(["firing warning", "firing critical"], fleet.Told());
    }

    [Fact]
    public void An_overflow_alert_keeps_the_label_that_routes_it_however_many_values_that_has()
    {
        var match = new Dictionary<string, string> { ["team"] = "b" };
        var fleet = new SimulatedFleet(SendTo(Receiver("webhook") with { Match = match }), Rule(ByPod));
        fleet.Write(0, Enumerable.Range(0, 500).Select(i => $"team=a{i} pod=web"));
        fleet.Run(20);

        fleet.Write(0, ["team=b pod=db"]);
        fleet.Run();

        Assert.Equal(["firing b"], fleet.Told(label: "team"));
        Assert.Equal(AlertLimits.AlertsEachMax + AlertLimits.OverflowRoutesMax + 2, fleet.Firing.Count);
    }

    [Fact]
    [Trait("Kind", "Slow")]
    public void A_tenant_cannot_use_up_the_groups_or_the_alerts_of_another()
    {
        var rules = Enumerable.Range(0, 21).Select(i => $$"""
            {alert: R{{i}}, expr: 'sum by (id) (count_over_time({app="shop"} != "x{{i}}" | logfmt [5m])) > 0'}
            """);
        var fleet = new SimulatedFleet(
            SendTo(Receiver("ntfy")), $"groups: [{{rules: [{string.Join(',', rules)}]}}]");
        fleet.Write(0, Enumerable.Range(0, 1000).Select(i => $"id={i}"), "a");
        fleet.Run(20);

        fleet.Write(1, Enumerable.Range(0, 8).Select(i => $"id={i}"), "b");
        fleet.Run();

        Assert.Equal(21 * 8, fleet.Firing.Count(alert => alert is { Tenant: "b", IsExcess: false }));
        Assert.Contains(fleet.Faults, fault => fault.Code == "alert.too_many_groups");
    }

    [Theory]
    [InlineData(400)]
    [InlineData(413)]
    [Provokes("alert.rejected")]
    public void An_alert_that_is_rejected_by_itself_is_set_aside_until_a_reload_or_the_repeat_interval(int status)
    {
        var receiver = Receiver("webhook") with { RepeatInterval = TimeSpan.FromMinutes(10) };
        var fleet = new SimulatedFleet(SendTo(receiver), Rule(ByPod, "keep_firing_for: 1h"));
        var alone = 0;
        fleet.Answer = message =>
        {
            if (message.Alerts.All(alert => alert.Labels["pod"] != "bad")) return 200;
            if (message.Alerts.Count == 1) alone++;
            return status;
        };
        fleet.Write(0, ["pod=a", "pod=bad", "pod=c"]);
        fleet.Run(100);
        Assert.Equal(["firing a", "firing c"], fleet.Told(label: "pod"));
        Assert.Equal((1, "alert.rejected"), (alone, Assert.Single(fleet.Faults).Code));

        fleet.State.NoteReload();
        fleet.Run(500);
        Assert.Equal(2, alone);

        fleet.Answer = _ => 200;
        fleet.Run(700);
        Assert.Contains(fleet.Told(label: "pod"), told => told.Contains("firing bad", StringComparison.Ordinal));
        Assert.Empty(fleet.Faults);
    }

    [Theory]
    [InlineData(401)]
    [InlineData(403)]
    [InlineData(404)]
    public void A_receiver_that_denies_access_is_retried(int status)
    {
        var fleet = new SimulatedFleet(ByPod) { Answer = _ => status };
        fleet.Write(0, ["pod=a", "pod=b"]);
        fleet.Run(30);

        fleet.Answer = _ => 200;
        fleet.Run();

        Assert.Equal(["firing a, firing b"], fleet.Told(label: "pod"));
    }

    [Fact]
    public void A_large_message_is_split_before_it_is_sent()
    {
        var texts = string.Concat(Enumerable.Range(0, 3).Select(i => $"a{i}: {new string('x', 1900)}, "));
        var fleet = new SimulatedFleet(AllTypes, Rule(ByPod, $"annotations: {{{texts}}}"));
        fleet.Write(0, Enumerable.Range(0, 100).Select(i => $"pod={i}"));

        fleet.Run(30);

        var parts = fleet.Delivered.Where(one => one.Receiver == "webhook").Select(one => one.Message.Alerts).ToList();
        Assert.Equal([25, 25, 25, 25], parts.Select(alerts => alerts.Count));
        Assert.Single(fleet.Told("ntfy"));
    }

    [Fact]
    public void The_state_of_release_0_4_continues_without_a_message()
    {
        var match = new Dictionary<string, string> { ["team"] = "a" };
        var options = new AlertingOptions { Receivers = [Receiver("webhook") with { Match = match }] };
        var fleet = new SimulatedFleet(options, Rule(ByPod));
        fleet.Write(0, Enumerable.Range(0, 110).Select(i => $"team=a pod={i}"));
        fleet.Write(1, ["team=a pod=gone"], "other", ageSeconds: 280);
        fleet.State.TryAddSilence("1", new() { Matchers = { ["pod"] = "1" }, EndsAt = 1L << 50, KeptUntil = 1L << 50 });
        fleet.Run();
        fleet.Hosts[1].CutOff();
        fleet.Run(60);
        fleet.Delivered.Clear();

        fleet.Restart(downSeconds: 10, Downgrade);
        fleet.Run(200);

        Assert.Empty(fleet.Delivered);
        Assert.Equal(102, fleet.Firing.Count);
    }

    /// <summary>Leaves only the fields and keys that release 0.4.0 wrote.</summary>
    private static void Downgrade(AlertSnapshot snapshot)
    {
        snapshot.Rules.Clear();
        snapshot.Firings.Clear();
        foreach (var (id, counter) in snapshot.Counters.ToList())
            snapshot.Counters[id] = new() { ReadyAt = counter.ReadyAt, Tenants = { counter.Tenants } };
        foreach (var node in snapshot.Nodes.Values)
        {
            node.StatusSince = 0;
            node.Matched.Clear();
        }

        foreach (var alert in snapshot.Active.Values) alert.HeldAt = 0;
        var overflow = snapshot.Active.Values.Single(alert => alert.IsExcess);
        snapshot.Active.Remove(overflow.Key);
        overflow.Key = $"{overflow.Rule}/fake/overflow";
        snapshot.Active[overflow.Key] = overflow;
    }
}
