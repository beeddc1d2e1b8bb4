using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Cluster.Writers;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>The reports and problems that have arrived since the last evaluation.</summary>
/// <param name="Problems">The problems of <c>weir status</c>. Null if they were not read for this evaluation.</param>
/// <param name="ReadRoster">Reads the list of nodes. It is called only when their status is due for a review.</param>
internal sealed record RoundInput(
    IReadOnlyList<(Member Sender, CountReport Report)> Reports, IEnumerable<Problem>? Problems,
    Func<Roster> ReadRoster)
{
    /// <summary>The open alerts left behind by a duplicate of this writer that has stopped.</summary>
    public IReadOnlyList<AlertRecord> Abandoned { get; init; } = [];
}

/// <param name="Orders">The instructions about counting for each node, to be sent after the state has been
/// saved.</param>
internal sealed record RoundOutput(List<Fault> Faults, List<(string Node, CountOrder Order)> Orders);

/// <summary>One term of this node as the evaluator: a state machine without I/O, clock or lock. Counts, the states of
/// the nodes, rules and the time go in; alerts, orders and due messages come out.</summary>
internal sealed class AlertEvaluator
{
    private readonly AlertMemory _memory;
    private readonly NodeRoster _nodes;
    private readonly LateCounts _late;
    private readonly CountCollector _counts;
    private readonly RuleEvaluator _rules;
    private readonly NewErrors _errors;
    private readonly long _startedAt;
    private RuleSet? _stored;
    private long _reviewedAt;

    public AlertEvaluator(AlertMemory memory, string self, EvaluationRound first)
    {
        _memory = memory;
        _startedAt = first.Now;
        _nodes = new NodeRoster(memory, self, first);
        _late = new LateCounts(memory.Counts, first.Now);
        _errors = new NewErrors(memory);
        _counts = new CountCollector(memory, _nodes, _late, _errors);
        _rules = new RuleEvaluator(memory, _nodes, _late);
        Schedule = new NotificationSchedule(memory);
    }

    public NotificationSchedule Schedule { get; }

    /// <summary>Whether the next evaluation has work to do, even if no report arrives.</summary>
    public bool IsBusy => _nodes.IsSettling || _late.IsWaiting || Schedule.IsGathering
        || ErrorEvents.IsGathering(_memory.Snapshot.Kinds);

    public RoundOutput Run(EvaluationRound round, RoundInput input)
    {
        _memory.DefaultTenant = round.Destinations.DefaultTenant;
        StoreRules(round.Rules);
        _counts.Prepare(round);
        foreach (var (sender, report) in input.Reports) _counts.Add(round, sender, report);
        if (round.Now - _reviewedAt >= _nodes.GapMs / 2)
        {
            _reviewedAt = round.Now;
            _nodes.Review(round, input.ReadRoster());
        }

        if (input.Abandoned.Count > 0) Adopt(input.Abandoned, round.Now);
        var tracker = new AlertTracker(_memory, round.Settings.Receivers, round.Now);
        var faults = _rules.Evaluate(round, tracker);
        if (input.Problems is { } problems) ProblemAlerts.Update(_memory, tracker, round, problems, _startedAt);
        tracker.Trim();
        _errors.Evaluate(round);

        var snapshot = _memory.Snapshot;
        if (round.Now - snapshot.DroppedAt < TimeSpan.MillisecondsPerHour) faults.Add(AlertFaults.QueueFull.Create());
        faults.AddRange(snapshot.Nodes.Values.Where(node => node.Status == CountStatus.Outdated)
            .Select(node => AlertFaults.RulesUnread.Create(node.Name)));
        faults.AddRange(Schedule.Review(round.Settings, round.Now));
        if (round.Settings.Receivers.Count > 0)
        {
            faults.AddRange(round.Settings.FindUnrouted(snapshot.Active.Values)
                .Select(NotificationFaults.Unrouted.Create).Except(round.Settings.Faults));
        }

        return new RoundOutput(faults, _nodes.TakeOrders());
    }

    /// <summary>Takes over the alerts of a stopped duplicate writer. The evaluation then continues or resolves them
    /// like its own.</summary>
    private void Adopt(IReadOnlyList<AlertRecord> abandoned, long now)
    {
        var snapshot = _memory.Snapshot;
        // Skip the alerts that this writer has fired too. It resolves them at the receivers itself, or has recently
        // done so.
        var own = snapshot.Active.Values.Where(alert => alert.FiredAt > 0)
            .Concat(snapshot.Resolved.Where(alert => now - alert.ResolvedAt <= CopyWatch.ShownFor.TotalMilliseconds))
            .Select(alert => alert.Key).ToHashSet();
        foreach (var alert in abandoned.Where(alert => !own.Contains(alert.Key)))
        {
            if (alert.ResolvedAt > 0) snapshot.Resolved.Add(alert);
            else snapshot.Active[alert.Key] = alert;
            // Mark the alert as just sent, so that it is not repeated to its receivers at once.
            foreach (var receiver in alert.Notified)
                snapshot.SentAt.TryAdd(NotificationSchedule.GetKey(receiver, alert), now);
        }

        _memory.NoteChange(SaveUrgency.Now);
    }

    private void StoreRules(RuleSet rules)
    {
        var stored = _memory.Snapshot.Rules;
        if (rules == _stored) return;
        _stored = rules;
        var isSame = stored.Count == rules.Records.Count
            && rules.Records.All(one => one.Value.Equals(stored.GetValueOrDefault(one.Key)));
        if (isSame) return;
        stored.Clear();
        stored.Add(rules.Records);
        _memory.NoteChange(SaveUrgency.Now);
    }
}
