using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Foundation.Metrics;
using Weir.Support;
using Xunit.Abstractions;

namespace Weir.Node.Tests.Watch.Alerting.Simulation;

/// <summary>Runs the evaluator, the notifier and the relays of a fleet whose paths to a receiver break.</summary>
[Trait("Kind", "Slow")]
public sealed class ReceiverPathTests(ITestOutputHelper output)
{
    private const int DelayMax = 60, CalmFrom = 900, End = 1100;

    [Fact]
    public void Each_message_arrives_within_a_minute_and_in_order_while_any_path_exists()
    {
        var longest = 0;
        var relayed = 0;
        Fuzz.Run(Fuzz.Seeds(20, longRun: 300), random => Play(random.Next(), async (fleet, network, tick) =>
        {
            var dueAt = new Dictionary<Change, int>();
            var brokenAt = new int[ReceiverNetwork.Writers - 1];
            for (var now = 0; now < End; now++)
            {
                Disturb(network, random, now);
                for (var writer = 0; writer < brokenAt.Length; writer++)
                {
                    var isOpen = network.Egress[writer] == PathBreak.None && network.Links[writer] == PathBreak.None;
                    if (!isOpen) brokenAt[writer] = now;
                }

                if (now < CalmFrom && random.Next(50) == 0) fleet.Write(0, ["error"], tenant: $"t{now}");
                await tick();

                var alerts = fleet.State.List();
                foreach (var alert in alerts.Active.Concat(alerts.Resolved))
                    dueAt.TryAdd(new Change(alert.Tenant, IsFiring: alert.ResolvedAt == 0), now);
                foreach (var change in dueAt.Keys.Except(ListArrived(network)))
                    longest = Math.Max(longest, now - Math.Max(dueAt[change], brokenAt.Min()));
                Assert.InRange(longest, 0, DelayMax);
            }

            foreach (var alert in ListArrived(network).GroupBy(change => change.Tenant))
                Assert.Matches("^F+R+$", string.Concat(alert.Select(change => change.IsFiring ? 'F' : 'R')));
            Assert.DoesNotContain(network.Arrived, sent => sent.Writer == ReceiverNetwork.Writers - 1);
            relayed += network.Arrived.Count(sent => sent.Writer > 0);
        }));

        output.WriteLine($"{relayed} relayed messages; the longest delay is {longest} s");
        Assert.InRange(relayed, 100, int.MaxValue);
    }

    [Fact]
    [Provokes("alert.rerouted")]
    public void A_detour_carries_no_secret_and_ends_without_a_message() => Play(1, async (fleet, network, tick) =>
    {
        fleet.Write(0, ["error"], tenant: "first");
        for (var second = 0; second < 90; second++) await tick();
        Assert.Empty(network.Exchanged);

        network.Egress[0] = PathBreak.Refuses;
        fleet.Write(0, ["error"], tenant: "second");
        for (var second = 0; second < 90; second++) await tick();
        Assert.Equal("alert.rerouted", Assert.Single(network.Paths.Faults).Code);

        network.Egress[0] = PathBreak.None;
        for (var second = 0; second < 20; second++) await tick();
        Assert.Empty(network.Paths.Faults);
        Assert.Equal([0, 0, 1, 1], network.Arrived.Select(sent => sent.Writer));
        Assert.DoesNotContain("hook-secret", string.Concat(network.Exchanged), StringComparison.Ordinal);
    });

    [Theory]
    [InlineData(4)]
    [InlineData(12)]
    [InlineData(29)]
    public void A_slow_receiver_gets_a_relayed_message_once(int seconds) => Play(1, async (fleet, network, tick) =>
    {
        network.Egress[0] = PathBreak.Refuses;
        network.ResponseTime = TimeSpan.FromSeconds(seconds);

        fleet.Write(0, ["error"]);
        for (var second = 0; second < 200; second++) await tick();

        Assert.Equal([true, false], network.Arrived.Select(sent => sent.Message.IsFiring));
    });

    private static IEnumerable<Change> ListArrived(ReceiverNetwork network) =>
        network.Arrived.Select(sent => new Change(sent.Message.Tenant, sent.Message.IsFiring));

    private static void Disturb(ReceiverNetwork network, Random random, int now)
    {
        if (now == CalmFrom) Array.Clear(network.Egress);
        if (now >= CalmFrom || random.Next(20) > 0) return;
        if (random.Next(3) > 0) network.Egress[random.Next(ReceiverNetwork.Writers)] = (PathBreak)random.Next(3);
        else network.Links[random.Next(1, ReceiverNetwork.Writers)] = (PathBreak)Math.Max(0, random.Next(-2, 4));
    }

    private static AlertingOptions SendTo(string hook) => new()
    {
        Receivers = [SimulatedFleet.Receiver("webhook") with { Url = new Secret($"http://127.0.0.1:1/{hook}") }],
        Rules = [new AlertRuleOptions { Name = "Test", Filter = "error", Window = TimeSpan.FromSeconds(20) }],
    };

    /// <param name="story">Its last argument lets a second pass.</param>
    private static void Play(int seed, Func<SimulatedFleet, ReceiverNetwork, Func<Task>, Task> story)
    {
        // The fleet's own sender gets nothing through, so the messages stay due for the notifier.
        var fleet = new SimulatedFleet(SendTo("hook-secret")) { IsReceiverDown = true };
        var network = new ReceiverNetwork(fleet, new AlertSettings(SendTo("other"), _ => null, null));
        var events = new NodeEvents(new RecordingLog(), new MetricRegistry());
        var notifier = new Notifier(fleet.State, network.Paths, events, fleet.Time);
        Assert.True(new Schedule(seed).Run(fleet.Time, TimeSpan.FromHours(1), () => story(fleet, network, async () =>
        {
            fleet.Step();
            await notifier.DispatchAsync();
            await Task.Delay(TimeSpan.FromSeconds(1), fleet.Time);
        })));
    }

    private sealed record Change(string Tenant, bool IsFiring);
}
