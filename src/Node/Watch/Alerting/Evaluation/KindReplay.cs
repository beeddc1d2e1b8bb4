using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Replays a <c>new</c> rule as if it had been added at the start of the lines.</summary>
internal sealed class KindReplay : IRuleReplay
{
    private const long StepMs = 1000;

    private readonly AlertMemory _memory = new(new AlertSnapshot());
    private readonly List<AlertRecord> _events = [];
    private readonly KindFinder _finder;
    private readonly NewErrors _errors;
    private readonly AlertRule _rule;
    private EvaluationRound _round;

    public KindReplay(AlertRule rule, long fromMs)
    {
        _rule = rule;
        var scope = rule.Expression.Scope;
        var options = new AlertRuleOptions
        {
            Name = rule.Name, Filter = rule.Expression.SearchFilter, IsNew = true, Tenants = scope.Tenants,
            Labels = rule.Labels.ToDictionary(label => label.Key, label => label.Value.Text),
        };
        var settings = new AlertSettings(new AlertingOptions { Rules = [options] }, _ => null, null);
        var rules = new RuleSet(settings, _memory.Snapshot, fromMs);
        _round = new EvaluationRound(rules, new LogDestinations(new Dictionary<string, string>()), fromMs);
        _finder = new KindFinder([.. rules.Counters.Values], new OpenEntries());
        _errors = new NewErrors(_memory);
        _errors.Evaluate(_round);
    }

    public IReadOnlyList<Fault> Faults => _events.Count < AlertLimits.QueuedMax ? []
        : [AlertFaults.TooManyGroups.Create(_rule.Name).With("new", true)];

    public void Add(LogBatch batch, string tenant)
    {
        if (batch.Count == 0) return;
        var now = batch[0].Timestamp / UnixNanoseconds.PerMillisecond;
        if (now - _round.Now >= StepMs) Evaluate(now, isLast: false);
        string[] tenants = [tenant.Length > 0 ? tenant : StoreRoutes.DefaultTenant];
        _finder.Read(batch, "", "", new int[batch.Count], tenants, new ReadTime(now, now));
    }

    public List<AlertRecord> Finish(long toMs)
    {
        Evaluate(toMs, isLast: true);
        // Flushes the pending summaries.
        Evaluate(toMs + TimeSpan.MillisecondsPerHour, isLast: true);
        return _events;
    }

    private void Evaluate(long now, bool isLast)
    {
        _finder.EndSilent(new ReadTime(now, now), _ => false, isLast);
        // Evaluate each kind at the time when it was read, not at that of the next line, which can be hours later.
        foreach (var kind in _finder.Found.OrderBy(kind => kind.ReadAtMs))
        {
            _errors.Add(new ReportedKind(kind.Counter.Id, kind.Tenant, kind.Key, kind.Example, "", kind.ReadAtMs));
            RunRound(kind.ReadAtMs);
        }

        _finder.Found.Clear();
        RunRound(now);
    }

    private void RunRound(long now)
    {
        _round = _round with { Now = Math.Max(now, _round.Now) };
        _errors.Evaluate(_round);
        _events.AddRange(_memory.Snapshot.Events.Take(AlertLimits.QueuedMax - _events.Count));
        _memory.Snapshot.Events.Clear();
    }
}
