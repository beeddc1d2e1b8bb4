using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Node.Watch.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Overview;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting.Simulation;

/// <summary>Three writers see different problems, evaluate at the same time, restart, and get each other's states late
/// or not at all.</summary>
public sealed class MergeSimulationTests
{
    private static readonly int Seeds = Fuzz.Seeds(20, 400);

    private static readonly int[][] Orders = [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]];

    [Fact]
    public void The_order_of_merges_does_not_change_which_alerts_fire() => Fuzz.Run(Seeds, random =>
    {
        var run = new Simulation(random);

        var results = Orders.Select(order =>
        {
            var replica = new AlertState(new(), "replica", run.Writers[0].Time);
            foreach (var i in order) replica.Merge(run.Writers[i].Snapshot, isFromEvaluator: false, sentAt: 0);
            return string.Join('\n', replica.List().Active.Where(alert => alert.FiredAt > 0)
                .Select(alert => $"{alert.Key} {AlertTracker.GetSeverity(alert)}").Order(StringComparer.Ordinal));
        });

        Assert.Single(results.Distinct());
    });

    [Fact]
    public void Every_alert_that_was_sent_is_resolved_and_none_comes_back()
    {
        var resolved = 0;
        Fuzz.Run(Seeds, random =>
        {
            var run = new Simulation(random);

            var evaluator = run.Heal();

            Assert.Empty(run.IsFiringAtReceiver.Where(alert => alert.Value).Select(alert => alert.Key));
            resolved += run.IsFiringAtReceiver.Count;
            evaluator.Sent.Clear();
            foreach (var outdated in run.Snapshots.OrderBy(_ => random.Next()).Take(20))
            {
                evaluator.State.Merge(outdated.Clone(), isFromEvaluator: false, sentAt: 0);
                Assert.Empty(evaluator.Firing);
            }

            evaluator.Run(900);
            Assert.Empty(evaluator.Sent);
        });

        Assert.InRange(resolved, 4 * Seeds, int.MaxValue);
    }

    private sealed class Simulation
    {
        private const int Rounds = 150;

        private readonly Random _random;

        public Simulation(Random random)
        {
            _random = random;
            var receivers = ((string[])["webhook", "ntfy", "alertmanager"]).Select(type =>
                SimulatedFleet.Receiver(type) with
                {
                    GroupInterval = TimeSpan.FromSeconds(30), RepeatInterval = TimeSpan.FromMinutes(3),
                });
            var options = new AlertingOptions { Receivers = [.. receivers], ProblemsFor = TimeSpan.FromSeconds(20) };
            Writers = [new(options), new(options), new(options)];
            for (var round = 0; round < Rounds; round++)
            {
                foreach (var writer in Writers) Disturb(writer);
                RunRound();
            }
        }

        public List<SimulatedFleet> Writers { get; }

        /// <summary>The states that were sent.</summary>
        public List<AlertSnapshot> Snapshots { get; } = [];

        /// <summary>The last message about each alert, as the receiver tells alerts apart.</summary>
        public Dictionary<string, bool> IsFiringAtReceiver { get; } = [];

        /// <summary>One writer remains the evaluator, and all problems end.</summary>
        public SimulatedFleet Heal()
        {
            var evaluator = Writers[_random.Next(Writers.Count)];
            foreach (var writer in Writers) writer.State.EndTerm();
            evaluator.State.StartTerm();
            evaluator.Problems.Clear();
            evaluator.IsReceiverDown = false;
            foreach (var writer in Writers.Where(writer => writer != evaluator))
                evaluator.State.Merge(writer.Snapshot, isFromEvaluator: false, sentAt: 0);
            for (var round = 0; round < 60; round++) RunRound();
            return evaluator;
        }

        private void Disturb(SimulatedFleet writer)
        {
            var other = Writers[_random.Next(Writers.Count)];
            var node = $"n{_random.Next(3)}";
            switch (_random.Next(24))
            {
                case 0 or 1 or 2:
                    writer.Problems.RemoveAll(problem => problem.Node == node);
                    var level = _random.Next(4) == 0 ? ProblemLevel.Warning : ProblemLevel.Error;
                    writer.Problems.Add(AlertMergeTests.CreateProblem(node, level));
                    break;
                case 3 or 4:
                    writer.Problems.RemoveAll(problem => problem.Node == node);
                    break;
                case 5:
                    writer.IsReceiverDown = _random.Next(3) == 0;
                    break;
                case 6:
                    writer.State.EndTerm();
                    break;
                case 7 or 8:
                    writer.FailOver();
                    break;
                case 9 when other != writer:
                    Snapshots.Add(other.Snapshot);
                    writer.State.Merge(other.Snapshot, other.State.IsEvaluating, sentAt: 0);
                    break;
                case 10 when Snapshots.Count > 0:
                    writer.State.Merge(Snapshots[_random.Next(Snapshots.Count)].Clone(), _random.Next(2) == 0, 0);
                    break;
            }
        }

        /// <summary>No two writers act at the same instant.</summary>
        private void RunRound()
        {
            foreach (var writer in Writers)
            {
                writer.Step();
                foreach (var (receiver, message) in writer.Delivered)
                {
                    foreach (var alert in message.Alerts)
                    {
                        var severity = receiver == "ntfy" ? "" : AlertTracker.GetSeverity(alert);
                        IsFiringAtReceiver[$"{receiver} {alert.Labels["node"]} {severity}"] = alert.ResolvedAt == 0;
                    }
                }

                writer.Delivered.Clear();
                foreach (var other in Writers) other.Time.Advance(TimeSpan.FromSeconds(3));
            }
        }
    }
}
