using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>When a finding is sent that joins another one with the same name.</summary>
public sealed class SecondServiceTests
{
    private readonly Dictionary<string, CheckedNode> _nodes = [];
    private SimulatedFleet _fleet = Start();

    private List<string> Told => _fleet.Told(label: "service");

    [Fact]
    public void Services_that_fail_together_share_a_message_within_30_seconds()
    {
        Fail("db", seconds: 60);

        Fail("api", seconds: 8);
        Fail("cart", seconds: 8);
        Fail("mail", seconds: 14);

        Assert.Equal(["firing db", "firing api, firing cart, firing mail, firing db"], Told);
        Run(3600);
        Assert.Equal(2, Told.Count);
    }

    [Fact]
    public void The_loop_does_not_sleep_past_the_end_of_the_wait()
    {
        var longest = TimeSpan.FromSeconds(10);
        Fail("db", seconds: 60);
        Assert.Equal(longest, _fleet.State.GetRest(longest));

        Fail("api", seconds: 15);

        Assert.Equal(TimeSpan.Zero, _fleet.State.GetRest(longest));
    }

    [Theory]
    [InlineData(300)]
    [InlineData(120)]
    public void A_configured_interval_keeps_its_effect(int seconds)
    {
        _fleet = Start(TimeSpan.FromSeconds(seconds));
        Fail("db", seconds: 10);

        Fail("api", seconds - 15);
        Assert.Single(Told);
        Run(10);

        Assert.Equal(2, Told.Count);
    }

    [Theory]
    [InlineData(true, "db", "shop", "web-2", 1)]
    [InlineData(true, "db", "wiki", "web", 2)]
    [InlineData(false, "api", "shop", "web", 1)]
    public void The_same_service_on_another_node_and_a_warning_still_wait(
        bool isCritical, string service, string project, string node, int messages)
    {
        Fail("db", seconds: 10);

        var check = isCritical ? HostCheck.Down : HostCheck.Absent;
        GetReadings(node).Add(new HostReading { Check = check, Subject = service, Project = project, Value = 1 });
        Run(280);
        Assert.Equal(messages, Told.Count);
        Run(20);

        Assert.Equal(2, Told.Count);
    }

    [Fact]
    public void The_third_service_in_a_row_is_not_taken_for_flapping()
    {
        foreach (var service in (string[])["db", "api", "cart"])
        {
            Fail(service, seconds: 30);
            Assert.Equal($"firing {service}", Told[^1]);
            Recover(service, seconds: 10);
        }
    }

    [Fact]
    public void A_flapping_service_gets_no_more_messages_than_with_a_configured_interval_but_the_first()
    {
        var byDefault = CountFlapping();
        _nodes.Clear();
        _fleet = Start(TimeSpan.FromMinutes(5));

        Assert.InRange(byDefault - CountFlapping(), 0, 1);

        int CountFlapping()
        {
            Fail("db", seconds: 10);
            for (var minute = 0; minute < 20; minute++)
            {
                Fail("api", seconds: 30);
                Recover("api", seconds: 30);
            }

            return Told.Count;
        }
    }

    [Fact]
    public void A_repeated_failure_after_a_second_service_is_still_sent_at_once()
    {
        Fail("db", seconds: 10);
        Fail("api", seconds: 30);
        Recover("db", seconds: 10);

        Fail("db", seconds: 2);

        Assert.Equal(3, Told.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3600)]
    [InlineData(-3600)]
    public void Another_evaluator_neither_delays_nor_repeats_the_message(int clockOffsetSeconds)
    {
        Fail("db", seconds: 60);
        Fail("api", seconds: 15);

        _fleet.TakeOver(TimeSpan.FromSeconds(clockOffsetSeconds));
        Run(15);
        Assert.Equal(2, Told.Count);
        _fleet.FailOver(downSeconds: 5);
        Run(600);

        Assert.Equal(2, Told.Count);
    }

    [Fact]
    public void Writers_with_the_default_interval_agree_with_the_released_digest() =>
        Assert.Equal(Start(TimeSpan.FromMinutes(5)).Settings.Digest, _fleet.Settings.Digest);

    private static SimulatedFleet Start(TimeSpan? groupInterval = null) => new(new AlertingOptions
    {
        HostChecks = new(), Receivers = [SimulatedFleet.Receiver("ntfy") with { GroupInterval = groupInterval }],
    }) { StepSeconds = 1 };

    private IList<HostReading> GetReadings(string node)
    {
        _nodes.TryAdd(node, new CheckedNode(node, node, false, new()));
        return _nodes[node].Report.Readings;
    }

    private void Fail(string service, int seconds)
    {
        GetReadings("web").Add(new() { Check = HostCheck.Down, Project = "shop", Subject = service, Value = 1 });
        Run(seconds);
    }

    private void Recover(string service, int seconds)
    {
        var readings = GetReadings("web");
        readings.Remove(readings.Single(reading => reading.Subject == service));
        Run(seconds);
    }

    private void Run(int seconds) => _fleet.Run(seconds, () => _fleet.State.JudgeHosts(_nodes, _ => true));
}
