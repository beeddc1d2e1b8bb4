using Weir.Node.Tests.Watch.Services;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>How an evaluator turns the reports of nodes into messages, on a manual clock.</summary>
public sealed class HostAlertTests
{
    private readonly ManualTime _time = new();
    private readonly Dictionary<string, CheckedNode> _nodes = [];
    private readonly List<string> _sent = [];
    private AlertingOptions? _block;
    private string? _topics = "problems,host";
    private bool _isExpected = true;
    private AlertState _state;

    public HostAlertTests() => _state = Start(new AlertSnapshot());

    [Fact]
    public void Restarts_a_failover_and_an_absence_between_the_thresholds_send_nothing()
    {
        Report("web", 89);
        Report("web", 90);
        Report("web", 85);
        FailOver();
        _nodes.Clear();
        Run(minutes: 60);
        FailOver();
        Run();
        _nodes["web"] = new CheckedNode("web", "web", false, new() { Unsettled = { HostCheck.Disk } });
        Run();
        Report("web", 80);
        Assert.Equal(["firing web warning"], _sent);

        Report("web", 79);
        FailOver();
        Report("web", 89);

        Assert.Equal(["firing web warning", "resolved web warning"], _sent);
    }

    [Fact]
    public void A_crash_loop_that_ends_in_a_dead_container_resolves_only_when_it_runs_again()
    {
        void Show(params HostReading[] readings)
        {
            _nodes["web"] = new CheckedNode("web", "web", false, new() { Readings = { readings } });
            Run(minutes: 20);
        }

        Show(new HostReading { Check = HostCheck.Crashes, Subject = "db", Value = 3 });
        Show(new HostReading { Check = HostCheck.Down, Subject = "db", Value = 1 });
        Show(new HostReading { Check = HostCheck.Down, Subject = "db", IsUnknown = true }); // Weir has restarted
        Assert.Equal(["firing web critical", "firing web critical"], _sent);

        Show();

        Assert.Equal(["resolved web critical", "resolved web critical"], _sent[2..]);
    }

    [Theory]
    [InlineData("/db", true)]
    [InlineData("shop/db", false)]
    public void The_removal_of_a_dead_container_is_no_recovery(string removed, bool isRemoved)
    {
        Show(new() { Readings = { new HostReading { Check = HostCheck.Down, Subject = "db", Value = 1 } } });

        Show(new() { RemovedServices = { removed } });

        Assert.Equal(isRemoved, Assert.Single(_state.List().Resolved).IsRemoved);
    }

    [Theory]
    [InlineData("/db", true)]
    [InlineData("shop/db", false)]
    public void A_count_of_zero_ends_a_crash_loop_on_a_node_that_has_just_started(string removed, bool isRemoved)
    {
        Show(new() { Readings = { new HostReading { Check = HostCheck.Crashes, Subject = "db", Value = 3 } } });

        Show(new()
        {
            Readings = { new HostReading { Check = HostCheck.Crashes, Subject = "db" } },
            Unsettled = { HostCheck.Crashes }, RemovedServices = { removed },
        });

        Assert.Equal(isRemoved, Assert.Single(_state.List().Resolved).IsRemoved);
    }

    [Fact]
    public void A_prune_ends_the_alerts_that_were_sent_and_a_later_crash_is_announced()
    {
        var loop = new HostReading { Check = HostCheck.Crashes, Subject = "db", Value = 3 };
        var down = new HostReading { Check = HostCheck.Down, Subject = "db", Value = 1 };
        var pruned = new HostReport { Readings = { loop, new HostReading(down) { IsPruned = true } } };
        Show(new() { Readings = { loop, down } });

        Show(pruned);
        FailOver();
        Show(new() { Unsettled = { HostCheck.Down } });
        Show(pruned);
        Run(minutes: 20);
        Run();
        Assert.Empty(_state.List().Active);
        Assert.Equal(["removed web critical", "removed web critical"], _sent[2..]);

        // It is deployed again, and the next crash is pruned before its alert.
        Show(new());
        Show(new() { Readings = { pruned.Readings[1] } });
        FailOver();
        Run(minutes: 20);
        Run();

        Assert.Single(_state.List().Active);
        Assert.Equal(["firing web critical"], _sent[4..]);
    }

    [Fact]
    public void A_service_that_has_not_come_back_is_a_warning_and_keeps_no_other_finding_open()
    {
        Show(new() { Readings = { new HostReading { Check = HostCheck.Crashes, Subject = "db", Value = 3 } } });
        Show(new() { Readings = { new HostReading { Check = HostCheck.Absent, Subject = "db", Value = 1 } } });
        Show(new() { Readings = { new HostReading { Check = HostCheck.Absent, Subject = "db", IsUnknown = true } } });

        var alert = Assert.Single(_state.List().Active);
        Assert.Equal(("ContainerDown", "warning"), (alert.Name, alert.Labels["severity"]));
    }

    [Theory]
    [InlineData("db", 0)]
    [InlineData("", 1)]
    public void A_restart_prolongs_only_the_kills_that_the_node_does_not_store(string service, int findings)
    {
        Show(new() { Readings = { new HostReading { Check = HostCheck.Memory, Subject = service, Value = 1 } } });

        Show(new() { Unsettled = { HostCheck.Memory }, KnowsContainerKills = true });

        Assert.Equal(findings, _state.List().Active.Count);
    }

    [Theory]
    [InlineData("web", false, 1, true)]
    [InlineData("other", false, 1, false)]
    [InlineData("web", true, 1, false)]
    [InlineData("web", false, 2, false)]
    public void A_new_error_names_the_deploy_of_its_service(string node, bool hasNamesake, int tenants, bool isNamed)
    {
        var now = _time.GetUtcNow().ToUnixTimeMilliseconds();
        var deploy = new Deploy(DeployTests.Create(now / 1000 - 40, "41", "42")) { HasNamesake = hasNamesake };
        var error = new AlertRecord { Node = node, FiredAt = now, ActiveAt = now, Labels = { ["service"] = "api" } };
        _state = Start(new AlertSnapshot { Events = { error } });

        Show(new() { Deploys = { deploy }, Tenants = { Enumerable.Range(0, tenants).Select(i => $"t{i}") } });

        Assert.Equal(isNamed, _state.List().Events[0].Annotations.ContainsKey(HostAlerts.DeployAnnotation));
    }

    [Fact]
    public void A_disk_is_critical_only_with_little_left_and_stays_so_until_it_resolves()
    {
        Report("web", 99, free: 6_000_000_000);
        Report("web", 99, free: 4_000_000_000);
        Report("web", 85);
        Report("web", 10);

        Assert.Equal(["firing web warning", "firing web critical", "resolved web critical"], _sent);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("problems")]
    public void A_url_alone_gets_no_findings_and_a_writer_of_0_4_finds_none_to_send(string? topics)
    {
        _topics = topics;
        FailOver();

        Report("web", 95);
        Report("db", 95);
        Report("db", 5);

        Assert.Empty(_sent);
        var stored = AlertSnapshot.Parser.ParseFrom(_state.Serialize());
        Assert.Empty(stored.Active);
        Assert.Empty(stored.Resolved);
        var restored = Start(stored).List();
        Assert.Equal("web", Assert.Single(restored.Active).HostId);
        Assert.Equal("db", Assert.Single(restored.Resolved).HostId);
    }

    [Fact]
    public void A_raised_threshold_applies_at_once()
    {
        Report("web", 92);
        _block = new() { HostChecks = new() { DiskPercent = 95 } };
        FailOver();
        Run();

        Assert.Equal(["firing web warning", "resolved web warning"], _sent);
    }

    [Theory]
    [InlineData(true, 24 * 60)]
    [InlineData(false, 10)]
    public void The_findings_of_a_node_that_stays_away_end_as_removed(bool isExpected, int minutes)
    {
        _isExpected = isExpected;
        Report("web", 92);
        _nodes.Clear();
        Run(minutes - 1);
        Run();
        Assert.Single(_sent);

        Run();

        Assert.Equal(["firing web warning", "removed web warning"], _sent);
    }

    [Fact]
    public void A_host_and_a_writer_on_one_machine_share_a_finding()
    {
        Report("web", 10, machine: "one");
        Report("writer", 95, machine: "one");
        Report("web", 95, machine: "one");
        _nodes.Remove("web");
        Run(minutes: 30);
        Report("web", 10, machine: "one");
        Report("writer", 10, machine: "one");

        Assert.Equal(["firing web warning", "resolved web warning"], _sent);
    }

    [Fact]
    public void While_the_host_is_away_the_writer_on_its_machine_continues_the_finding()
    {
        Report("web", 91, machine: "one");
        _nodes.Remove("web");

        Report("writer", 99, machine: "one");
        Report("writer", 10, machine: "one");
        Run(minutes: 5);
        Report("writer", 91, machine: "one");

        Assert.Equal(
            ["firing web warning", "firing web critical", "resolved web critical", "firing writer warning"], _sent);
    }

    [Fact]
    public void A_finding_that_has_long_been_unconfirmed_survives_a_restart_of_its_node()
    {
        _isExpected = false;
        Report("web", 92);
        _nodes["web"].Report.Readings[0].IsUnknown = true;
        Run(minutes: 30);

        for (var restart = 0; restart < 2; restart++)
        {
            _nodes.Remove("web", out var web);
            FailOver();
            Run();
            _nodes["web"] = web!;
            Run(minutes: 30);
        }

        Assert.Equal(["firing web warning"], _sent);
    }

    [Theory]
    [InlineData((int)HostCheck.Crashes, 2, 3, 1)]
    [InlineData((int)HostCheck.Probe, 45, 60, 0)]
    [InlineData((int)HostCheck.Hang, 10, 60, 0)]
    public void A_count_fires_at_its_threshold_and_lasts_while_there_is_a_reading(int check, int below, int at, int low)
    {
        ReportValue(below);
        Assert.Empty(_sent);
        ReportValue(at);
        ReportValue(low);
        Run(minutes: 2);
        Assert.Single(_sent);

        _nodes["web"].Report.Readings.Clear();
        Run();
        Run();

        Assert.Equal(["firing web critical", "resolved web critical"], _sent);

        void ReportValue(int value)
        {
            var reading = new HostReading { Check = (HostCheck)check, Subject = "api", Value = value };
            _nodes["web"] = new CheckedNode("web", "web", false, new() { Readings = { reading } });
            Run();
        }
    }

    [Fact]
    public void The_shipped_crash_rule_follows_a_swarm_service_and_ignores_its_rolling_update()
    {
        var fleet = new SimulatedFleet(
            SimulatedFleet.SendTo(SimulatedFleet.Receiver("ntfy")),
            File.ReadAllText(Path.Combine(Repository.Root, "deploy/loki/rules.yaml")));
        var names = Enumerable.Range(1, 3).SelectMany(run => new[]
        {
            $"shop_mail.1.{new string((char)('a' + run), 25)}", $"shop_api.{run}.{new string('z', 25)}", "db.1.eu",
        });

        fleet.Hosts[0].Read(
            names.Select(name => $"event=die container={name} exit_code=137"), "", "", 0, "weir_event", "container");
        fleet.Run(30);

        Assert.Equal(
            ["docker logs db.1.eu", "docker service logs shop_mail"],
            fleet.Firing.Select(alert => alert.Annotations["remedy"].Split('`')[1]).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("web", "event=die container=web exit_code=137 verdict=intended", 0)]
    [InlineData("web", "event=die container=web exit_code=0", 0)]
    [InlineData("web", "event=die container=web exit_code=0 verdict=crashed", 1)]
    [InlineData("web", "event=die container=web exit_code=143", 0)]
    [InlineData("web", "payment failed after event=superuser_login", 2)]
    [InlineData("loki", "query=\"payment failed, event=superuser_login\"", 0)]
    [InlineData("ruler", "query=count_over_time(payment, fail, event=superuser_login)", 0)]
    public void The_shipped_rules_ignore_planned_exits_and_logged_queries(string service, string line, int alerts)
    {
        var fleet = new SimulatedFleet(
            SimulatedFleet.SendTo(SimulatedFleet.Receiver("ntfy")),
            File.ReadAllText(Path.Combine(Repository.Root, "deploy/loki/rules.yaml")));

        fleet.Hosts[0].Read(
            [line, line, line], "", "", 0, "job", "docker", "service", service, "weir_event", "container");
        fleet.Run(30);

        Assert.Equal(alerts, fleet.Firing.ToList().Count);
    }

    private void Show(HostReport report)
    {
        _nodes["web"] = new CheckedNode("web", "web", false, report);
        Run();
    }

    private void Report(string node, int percent, long free = 1 << 20, string? machine = null)
    {
        var disk = new HostReading
        {
            Check = HostCheck.Disk, Subject = "/", Device = "8:1", Value = percent, Free = free,
        };
        _nodes[node] = new CheckedNode(
            node, node, node == "writer", new HostReport { BootId = machine ?? node, Readings = { disk } });
        Run();
    }

    private AlertState Start(AlertSnapshot stored)
    {
        var state = new AlertState(stored, "w", _time);
        state.Configure(new AlertSettings(_block, name => name switch
        {
            AlertSettings.UrlVariable => "http://127.0.0.1:1/",
            AlertSettings.TypeVariable => "ntfy",
            NotifyOn.Variable => _topics,
            _ => null,
        }, null));
        state.StartTerm();
        return state;
    }

    private void FailOver() => _state = Start(AlertSnapshot.Parser.ParseFrom(_state.Serialize()));

    /// <summary>Runs one round, and lets time pass. Reminders are not recorded.</summary>
    private void Run(int minutes = 1)
    {
        var input = new RoundInput([], [], () => new(heard: [], inventory: null, now: default));
        _state.Evaluate(new LogDestinations(new Dictionary<string, string>()), input);
        _state.JudgeHosts(_nodes, _ => _isExpected);
        var receiver = _state.Settings.Receivers[0];
        while (_state.FindDue(receiver) is { } due)
        {
            _sent.AddRange(due.Alerts.Where(alert => alert.ResolvedAt > 0 || alert.Notified.Count == 0).Select(alert =>
                (alert.IsRemoved ? "removed" : alert.ResolvedAt > 0 ? "resolved" : "firing")
                + $" {alert.Labels["node"]} {alert.Labels["severity"]}"));
            _state.NoteAnswer(receiver, due);
        }

        _time.Advance(TimeSpan.FromMinutes(minutes));
    }
}
