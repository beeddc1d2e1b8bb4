using System.Text;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Batches;
using static Weir.Node.Tests.Watch.Alerting.SimulatedFleet;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>New and edited rules, clock steps, and what an alert shows.</summary>
public sealed class RuleHistoryTests
{
    private const string Failed = """sum(count_over_time({app="shop", host=~".+"} |= "failed" [10m])) > 0""";

    private static readonly RuleScope Scope = new([], "", KeepsExample: true);

    [Theory]
    [InlineData("sum(A) > 5", "Monotone")]
    [InlineData("5 <= 60 * sum by (x) (A)", "Monotone")]
    [InlineData("(sum(A) or vector(0)) + sum(LONG) > 5 and count(A) > 1", "Monotone")]
    [InlineData("min(min_over_time({a=\"b\"} | unwrap c [1m])) < 5", "Monotone")]
    [InlineData("100 * sum(A) / sum(B) > 5", "Ratio")]
    [InlineData("1 - sum(A) / sum(B) < 0.9 and sum(LONG) > 10", "Ratio")]
    [InlineData("avg_over_time({a=\"b\"} | unwrap c [1m]) > 5", "Ratio")]
    [InlineData("sum(A) / sum(LONG) > 3", "Any")]
    [InlineData("sum(A) / sum(rate({a=\"b\"}[1m] offset 1h)) > 3", "Any")]
    [InlineData("sum(A) > 3 * sum(LONG)", "Any")]
    [InlineData("(sum(A) or vector(0)) / sum(B) < 0.5", "Any")]
    [InlineData("100 / sum(A) > 5", "Any")]
    [InlineData("-1 * sum(A) > -5", "Any")]
    [InlineData("A unless B", "Any")]
    public void A_rule_needs_its_history_unless_more_lines_cannot_prevent_it(string text, string trend)
    {
        var expression = new StringBuilder(text).Replace("LONG", "rate({a=\"b\"}[1h])")
            .Replace("A", "rate({a=\"b\"}[1m])").Replace("B", "rate({a=\"c\"}[60s])");

        Assert.Equal(trend, $"{new RuleExpression($"{expression}", Scope).Trend}");
    }

    [Fact]
    public void A_new_rule_that_compares_two_windows_ignores_steady_traffic_and_finds_a_spike()
    {
        var fleet = new SimulatedFleet("""sum(rate({app="shop"}[10s])) / sum(rate({app="shop"}[10m])) > 3""");
        fleet.Run(700, () => fleet.Write(0, ["order"]));
        Assert.Empty(fleet.Sent);

        fleet.Run(10, () => fleet.Write(0, Enumerable.Repeat("order", 5)));

        Assert.Single(fleet.Firing);
    }

    [Theory]
    [InlineData("""sum (count_over_time(({ host =~ `.+`, app="shop" }|=`failed`)[600s])) >= 1""", "", true)]
    [InlineData(Failed, "labels: {team: b}", true)]
    [InlineData(Failed, "anotations: {}", true)]
    [InlineData("sum(", "", true)]
    [InlineData(Failed, "]", true)]
    [InlineData("""sum(count_over_time({app="shop"} |= "fail" [10m])) > 0""", "", false)]
    public void An_edit_is_no_recovery_even_across_a_restart(string expression, string fields, bool keepsCounts)
    {
        var fleet = new SimulatedFleet(Failed);
        fleet.Write(0, ["failed"]);
        fleet.Run(60);

        fleet.Edit(Rule(expression, fields));
        fleet.Run(60);
        fleet.FailOver();
        fleet.Run(400);
        Assert.Equal(["firing"], fleet.Told());
        Assert.Equal(keepsCounts ? 1 : 0, fleet.Snapshot.Counts.Count);

        fleet.Run(200);
        Assert.Equal(["firing", "resolved"], fleet.Told());
    }

    [Theory]
    [InlineData(null, 300)]
    [InlineData("groups: []", 0)]
    public void The_alerts_of_a_removed_rule_end_as_removed_and_a_missing_file_gets_five_minutes(
        string? rules, int seconds)
    {
        var fleet = new SimulatedFleet(Failed);
        fleet.Write(0, ["failed"]);
        fleet.Run();

        fleet.Edit(rules);
        fleet.Run(seconds / 2);
        fleet.FailOver();
        fleet.Run(seconds / 2);
        Assert.Equal(["firing"], fleet.Told());

        fleet.Run();
        Assert.Equal(["firing", "removed"], fleet.Told());
    }

    [Fact]
    public void Of_two_rules_with_one_name_the_other_keeps_its_alert_when_the_first_is_removed()
    {
        const string Second = $"{{alert: Test, expr: '{Failed}'}}";
        var fleet = new SimulatedFleet(
            SendTo(Receiver("ntfy")),
            $"groups: [{{rules: [{{alert: Test, expr: '{Failed} > 9'}}, {Second}]}}]");
        fleet.Write(0, ["failed"]);
        fleet.Run();

        fleet.Edit($"groups: [{{rules: [{Second}]}}]");
        fleet.Run(400);

        Assert.Equal(["firing"], fleet.Told());
    }

    [Theory]
    [InlineData(3600, 3600)]
    [InlineData(-3600, -3600)]
    [InlineData(86_400, 0)]
    [InlineData(0, -86_400)]
    public void A_step_of_a_clock_changes_no_alert(int evaluatorSeconds, int hostSeconds)
    {
        const string Rules = $$"""
            groups:
              - rules:
                  - {alert: Failed, expr: '{{Failed}}', for: 2m}
                  - {alert: Silent, expr: 'absent_over_time({app="shop"}[1m])'}
            """;
        var fleet = new SimulatedFleet(SendTo(Receiver("ntfy")), Rules);
        void Log() => fleet.Write(0, ["order"]);
        fleet.Write(0, ["failed"]);
        foreach (var told in (string[][])[[], ["firing"], ["firing"]])
        {
            fleet.Run(100, Log);
            Assert.Equal(told, fleet.Told());
            fleet.Clock.Offset += TimeSpan.FromSeconds(evaluatorSeconds);
            fleet.Hosts[0].Clock.Offset += TimeSpan.FromSeconds(hostSeconds);
        }

        fleet.Run(290, Log);
        Assert.Equal(["firing"], fleet.Told());
        fleet.Run(30, Log);
        Assert.Equal(["firing", "resolved"], fleet.Told());
    }

    [Theory]
    [InlineData("sum by (customer) (LINES) > 0")]
    [InlineData("sum without (msg) (LINES) > 0 and on () sum(LINES) > 0")]
    [InlineData("max by (customer) (LINES) / on () group_left count(LINES) > 0")]
    public void The_example_of_an_alert_is_one_of_its_own_lines(string text)
    {
        var fleet = new SimulatedFleet(
            text.Replace("LINES", """count_over_time({app="shop"} | logfmt [5m])""", StringComparison.Ordinal));

        fleet.Write(0, ["customer=acme msg=declined", "msg=down"]);
        fleet.Run(20);

        Assert.Equal(
            [" msg=down", "acme customer=acme msg=declined"],
            fleet.Firing.Select(alert => $"{alert.Labels.GetValueOrDefault("customer")} {alert.Example}")
                .Order(StringComparer.Ordinal));
    }

    [Fact]
    public void A_rule_has_a_value_while_it_does_not_fire()
    {
        var fleet = new SimulatedFleet("""sum by (app) (count_over_time({app=~".+"}[5m])) > 20""");
        fleet.Write(0, ["one"]);
        fleet.Write(1, ["one", "two"], app: "blog");
        fleet.Run();

        var rules = fleet.State.ListRules(new(new Dictionary<string, string>()));

        Assert.Equal(new RuleValue("fake", 2, 2), Assert.Single(Assert.Single(rules).Values));
    }

    [Fact]
    public void A_replay_finds_when_rules_would_have_fired()
    {
        AlertRule[] rules =
        [
            new("Short", new RuleExpression(new ShortForm("failed", 2, TimeSpan.FromMinutes(1), ["service"]), Scope)),
            new("Silent", new RuleExpression("""absent_over_time({service="shop"}[10m])""", Scope)),
        ];
        const long Start = 1_800_000_000_000;
        var (replay, labels) = (new RuleReplay(rules, Start), new LabelSets());
        using var batch = new LogBatch();
        foreach (var second in (int[])[10, 100, 130, 400])
            batch.Add((Start + second * 1000) * 1_000_000, labels.With(labels.Empty, "service", "shop"), "failed"u8, 0);

        replay.Add(batch, "");
        var alerts = replay.Finish(Start + 3_600_000);

        Assert.Equal(
            [("Short", "shop", 130, 160), ("Silent", "shop", 1000, 0)],
            alerts.Select(alert => (alert.Name, alert.Labels["service"], (int)(alert.FiredAt - Start) / 1000,
                (int)Math.Max(alert.ResolvedAt - Start, 0) / 1000)));
    }
}
