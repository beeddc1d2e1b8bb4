using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Support;
using static Weir.Node.Tests.Watch.Alerting.SimulatedFleet;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Hosts that stop, join, are blocked or are cut off.</summary>
public sealed class MissingCountTests
{
    private const string Absent = """absent_over_time({app="shop"}[30s])""";
    private const string Errors = """sum(count_over_time({app="shop"} |= "error" [30s]))""";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_host_that_has_not_matched_within_the_window_does_not_delay_absence(bool isStopped)
    {
        var fleet = new SimulatedFleet(Absent);
        fleet.Write(1, ["order"]);
        fleet.Run(50, () => fleet.Write(0, ["order"]));

        if (isStopped) fleet.Hosts[1].Stop();
        else fleet.Hosts[1].Kill();
        fleet.Run(30);

        Assert.Equal(["firing"], fleet.Told());
    }

    [Theory]
    [InlineData("stop")]
    [InlineData("kill")]
    [InlineData("block")]
    public void The_host_of_a_service_delays_its_absence_by_two_minutes_and_is_named(string fate)
    {
        var fleet = new SimulatedFleet(Absent);
        fleet.Run(50, () => fleet.Write(0, ["order"]));

        if (fate == "stop") fleet.Hosts[0].Stop();
        else if (fate == "kill") fleet.Hosts[0].Kill();
        else fleet.Hosts[0].Reporter.NoteSources([""]);
        fleet.Run(120);
        Assert.Empty(fleet.Sent);

        fleet.Run();
        Assert.StartsWith("h0 (", Assert.Single(fleet.Firing).Annotations["missing_counts"], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "firing")]
    [InlineData("loki.source.file.other", "firing|resolved")]
    public void A_blocked_source_holds_only_the_alerts_of_its_own_lines(string source, string told)
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");
        fleet.Run(20, () => fleet.Write(0, ["error"]));

        fleet.Hosts[0].Reporter.NoteSources([source]);
        fleet.Run(600);
        Assert.Equal(told.Split('|'), fleet.Told());

        fleet.Hosts[0].Reporter.NoteSources([]);
        fleet.Run(30);
        Assert.Equal(["firing", "resolved"], fleet.Told());
    }

    [Fact]
    public void A_stopped_host_holds_its_alert_for_two_minutes_and_hides_no_new_incident()
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");
        fleet.Write(0, ["error"]);
        fleet.Run();
        fleet.Hosts[0].Stop();
        fleet.Run(50);

        fleet.Write(1, ["error"]);
        fleet.Run(70);
        Assert.Equal(["firing", "firing"], fleet.Told());

        fleet.Run();
        Assert.Equal(["firing", "firing", "resolved"], fleet.Told());
        Assert.Empty(fleet.State.List().MissingNodes);
    }

    [Theory]
    [InlineData("""absent_over_time({app="shop"} |= "order" [30s])""", 0)]
    [InlineData($"{Errors} > 0", 1)]
    [InlineData($$"""{{Errors}} / sum(count_over_time({app="shop"}[30s])) > 0.9""", 0)]
    public void A_rolling_restart_sends_nothing(string expression, int firing)
    {
        var fleet = new SimulatedFleet(expression);
        void Log()
        {
            if (fleet.Hosts[0].IsRunning) fleet.Write(0, ["order"]);
            if (fleet.Hosts[1].IsRunning) fleet.Write(1, ["error"]);
        }

        fleet.Run(60, Log);
        foreach (var host in fleet.Hosts)
        {
            fleet.FailOver(downSeconds: 5);
            host.Stop();
            fleet.Run(60, Log);
            host.Start();
            fleet.Run(30, Log);
        }

        Assert.Equal(firing, fleet.Sent.Count);
    }

    [Fact]
    public void A_new_host_counts_the_lines_that_it_has_read_before_it_got_the_rules()
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");
        fleet.Run(60);
        fleet.Hosts.Add(new SimulatedHost("new", fleet.Time));

        fleet.Write(3, ["error"]);
        fleet.Run(30);

        Assert.Equal("new", Assert.Single(Assert.Single(fleet.Sent).Alerts).Node);
        Assert.Null(fleet.Hosts[3].Reporter.Fault);
    }

    [Fact]
    [Provokes("alert.lines_uncounted")]
    public void A_new_host_keeps_its_first_lines_up_to_a_limit()
    {
        var fleet = new SimulatedFleet($"{Errors} > 0");
        fleet.Hosts.Add(new SimulatedHost("new", fleet.Time));

        fleet.Write(3, Enumerable.Repeat(new string('x', 1024), CountLimits.EarlyBytesMax / 1024 + 1000));
        fleet.Run(30);

        Assert.Equal("alert.lines_uncounted", fleet.Hosts[3].Reporter.Fault?.Code);
    }

    [Theory]
    [InlineData(1, "")]
    [InlineData(3, "firing|resolved")]
    public void A_host_that_was_cut_off_counts_lines_by_when_it_has_read_them(int burst, string told)
    {
        var rule = new AlertRuleOptions { Name = "Failed", Filter = "error", Count = 3 };
        var fleet = new SimulatedFleet(SendTo(Receiver("ntfy")) with { Rules = [rule] });
        fleet.Run();
        fleet.Hosts[0].CutOff();
        for (var i = 0; i < 6; i++)
        {
            fleet.Write(0, Enumerable.Repeat("error", i % 2 == 1 ? burst : 1));
            fleet.Run(600);
        }

        fleet.Hosts[0].Stop();
        fleet.Hosts[0].Start();
        fleet.Hosts[0].Reconnect();
        fleet.Run(600);

        Assert.Equal(told.Split('|', StringSplitOptions.RemoveEmptyEntries), fleet.Told());
        Assert.All(fleet.Sent, message => Assert.Equal(3, message.Alerts[0].Value));
    }

    [Theory]
    [InlineData($"{Errors} > 3", 2)]
    [InlineData($"{Errors} > 1", 2)]
    [InlineData($$"""{{Errors}} / sum(count_over_time({app="shop"}[30s])) > 0.7""", 2)]
    [InlineData($$"""{{Errors}} / sum(count_over_time({app="shop"}[30s])) > 0.9""", 0)]
    public void Late_counts_are_added_to_those_of_other_hosts_and_announced_once(string expression, int messages)
    {
        var fleet = new SimulatedFleet(expression);
        fleet.Run(60);
        fleet.Hosts[0].CutOff();
        fleet.Run(60);
        fleet.Write(0, ["error", "error"]);
        fleet.Write(1, ["error", "error", "fine"]);
        fleet.Run(900);

        fleet.Hosts[0].Reconnect();
        fleet.Run(120);

        Assert.Equal(messages, fleet.Sent.Count);
    }

    [Fact]
    public void A_host_gets_only_the_rules_and_names_of_its_own_tenants()
    {
        const string Rules = """
            groups:
              - {tenants: [b], rules: [{alert: B, expr: 'count_over_time({app="walrus"}[1m])'}]}
              - {tenants: [a, narwhal], rules: [{alert: A, expr: 'count_over_time({app="shop"}[1m])'}]}
            """;
        var fleet = new SimulatedFleet(SendTo(Receiver("ntfy")), Rules);
        fleet.Hosts[0].State.GrantedTenants.Add("a");
        fleet.Hosts[1].State.GrantedTenants.Add("c");

        fleet.Run(40);

        var stored = fleet.Hosts.ConvertAll(host => host.Load(StoredCountReports.Parser).Counters.Specs);
        Assert.Equal(["a"], Assert.Single(stored[0]).Tenants);
        Assert.Equal([1, 0, 2], stored.Select(specs => specs.Count));
        Assert.Empty(fleet.State.List().MissingNodes);
    }

    [Theory]
    [InlineData(0, "", false)]
    [InlineData(0, "team", false)]
    [InlineData(1, "", true)]
    [InlineData(0, "filename", true)]
    public void Absence_ends_in_a_tenant_only_if_the_same_host_sends_the_stream_under_another(
        int host, string label, bool fires)
    {
        var fleet = new SimulatedFleet(Absent);
        fleet.Run(60, () => fleet.Write(0, ["order"], "old"));
        fleet.FailOver();
        string[] labels = label.Length == 0 ? [] : [label, label == "team" ? "new" : "other.log"];

        fleet.Run(300, () => fleet.Hosts[host].Read(["order"], "new", "shop", 0, labels));

        Assert.Equal(fires ? ["old"] : [], fleet.Sent.Select(message => message.Tenant));
    }

    [Fact]
    public void Tenants_that_share_a_host_and_its_labels_are_judged_separately()
    {
        var fleet = new SimulatedFleet(Absent);
        fleet.Run(60, () =>
        {
            fleet.Write(0, ["order"], "a");
            fleet.Write(0, ["order"], "b");
        });

        fleet.Run(60, () => fleet.Write(0, ["order"], "b"));

        Assert.Equal("a", Assert.Single(fleet.Sent).Tenant);
    }
}
