using Weir.Node.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>One term of this node as the evaluator. It does no I/O. Callers hold the state's gate.</summary>
internal sealed class Evaluator
{
    private readonly AlertState _state;
    private readonly RuleEvaluator _rules;
    private readonly long _startedAt;
    private long _reviewedAt;

    public Evaluator(AlertState state, string self, long now)
    {
        (_state, _startedAt, Nodes) = (state, now, new CountCollector(state, self));
        _rules = new RuleEvaluator(state, Nodes);
    }

    public CountCollector Nodes { get; }

    /// <param name="problems">Null if they were not read for this round.</param>
    public List<Fault> Run(
        EvaluationRound round, IEnumerable<(Member Sender, CountReport Report)> reports, IEnumerable<Problem>? problems,
        Func<IReadOnlyList<Member>> listMembers, IHostInventory? inventory)
    {
        _rules.Prepare(round);
        foreach (var (sender, report) in reports) Nodes.Add(round, sender, report);
        if (Math.Abs(round.Now - _reviewedAt) >= Nodes.GapMs / 2)
        {
            _reviewedAt = round.Now;
            Nodes.Review(round, listMembers(), inventory);
        }

        var tracker = new AlertTracker(_state, round);
        var faults = _rules.Evaluate(round, tracker);
        if (problems is not null) ProblemAlerts.Update(_state, tracker, round, problems, _startedAt);
        tracker.Trim();

        if (round.Now - _state.Snapshot.DroppedAt < TimeSpan.MillisecondsPerHour)
            faults.Add(AlertFaults.QueueFull.Create());
        faults.AddRange(_state.Snapshot.Nodes.Values.Where(node => node.Status == CountStatus.Outdated)
            .Select(node => AlertFaults.OlderNode.Create(node.Name)));
        return faults;
    }
}
