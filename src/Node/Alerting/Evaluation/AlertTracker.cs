using Weir.Node.Alerting.Rules;
using Weir.Node.Alerting.State;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Alerting.Evaluation;

/// <summary>A condition that holds now.</summary>
/// <param name="Describe">Fills in an alert's labels, annotations and value. It runs only within the limits.</param>
internal sealed record Condition(string Key, Action<AlertRecord> Describe);

/// <summary>How the conditions of one rule and tenant, or of one problem code, become alerts.</summary>
/// <param name="CommonLabels">Those that the alert for the excess conditions keeps.</param>
internal sealed record AlertPolicy(
    string Rule, string Name, string Tenant, TimeSpan For, TimeSpan KeepFiringFor, IEnumerable<string> CommonLabels)
{
    /// <summary>False while the conditions may be due to missing data.</summary>
    public bool MayFire { get; init; } = true;

    /// <summary>True while an alert's condition may have vanished because of missing data.</summary>
    public Func<AlertRecord, bool> IsHeld { get; init; } = _ => false;

    /// <summary>The pending alerts fire with the first one, so that one outage is one message.</summary>
    public bool FiresTogether { get; init; }
}

/// <summary>Moves alerts from pending to firing to resolved. Callers hold the state's gate.</summary>
internal sealed class AlertTracker(AlertState state, EvaluationRound round)
{
    public const string NameLabel = "alertname", TenantLabel = "tenant";

    private const string Excess = "overflow";

    private readonly ILookup<string, AlertRecord> _byRule = state.Snapshot.Active.Values.ToLookup(alert => alert.Rule);

    /// <summary>The alerts at the start of the round.</summary>
    public IEnumerable<AlertRecord> Find(string rule) => _byRule[rule];

    /// <returns>False if some conditions have no alert of their own.</returns>
    public bool Update(AlertPolicy policy, IEnumerable<Condition> conditions)
    {
        var before = Find(policy.Rule).Where(alert => alert.Tenant == policy.Tenant).ToDictionary(alert => alert.Key);
        var wasFiring = before.Values.Any(alert => alert.FiredAt > 0);
        var room = Math.Min(
            AlertLimits.AlertsEachMax - before.Count, AlertLimits.AlertsMax - state.Snapshot.Active.Count);
        var (current, excess) = (new List<AlertRecord>(), new List<Condition>());
        foreach (var condition in conditions.DistinctBy(condition => condition.Key))
        {
            if (before.ContainsKey(GetKey(condition)) || room-- > 0) Refresh(condition);
            else excess.Add(condition);
        }

        if (excess.Count > 0) Refresh(new Condition(Excess, alert => DescribeExcess(alert, excess, policy)));
        var pending = current.FindAll(alert => alert.FiredAt == 0 && policy.MayFire);
        var due = pending.FindAll(alert => round.Now - alert.ActiveAt >= policy.For.TotalMilliseconds);
        foreach (var alert in due.Count > 0 && policy.FiresTogether && !wasFiring ? pending : due)
            alert.FiredAt = round.Now;
        if (due.Count > 0) state.NoteChange(isUrgent: true);
        foreach (var alert in before.Values.Where(alert => !policy.IsHeld(alert)))
        {
            if (alert.ClearedAt == 0) alert.ClearedAt = round.Now;
            if (alert.FiredAt == 0 || round.Now - alert.ClearedAt >= policy.KeepFiringFor.TotalMilliseconds) End(alert);
        }

        return excess.Count == 0;

        string GetKey(Condition condition) => $"{policy.Rule}/{policy.Tenant}/{condition.Key}";

        void Refresh(Condition condition)
        {
            if (!before.Remove(GetKey(condition), out var alert))
            {
                if (!policy.MayFire) return;
                state.Snapshot.Active[GetKey(condition)] = alert = new AlertRecord
                {
                    Key = GetKey(condition), Rule = policy.Rule, Name = policy.Name, Tenant = policy.Tenant,
                    ActiveAt = round.Now,
                };
                state.NoteChange(isUrgent: false);
            }

            Describe(alert, condition);
            current.Add(alert);
        }
    }

    /// <summary>Resolves a firing alert, or forgets a pending one.</summary>
    public void End(AlertRecord alert)
    {
        state.Snapshot.Active.Remove(alert.Key);
        state.NoteChange(isUrgent: alert.FiredAt > 0);
        if (alert.FiredAt == 0) return;
        alert.ResolvedAt = round.Now;
        // A receiver that has missed the whole alert still learns of it.
        alert.Owed.Add(round.Settings.Receivers.Where(receiver => alert.Notified.Contains(receiver.Name)
            || (receiver.Accepts(alert) && !state.IsSilenced(alert, round.Now))).Select(receiver => receiver.Name));
        state.Snapshot.Resolved.Add(alert);
    }

    /// <summary>Keeps the history and the notification queue within their limits.</summary>
    public void Trim()
    {
        var resolved = state.Snapshot.Resolved;
        if (resolved.Count <= AlertLimits.HistoryMax) return;
        var kept = resolved.Where((alert, i) => i >= resolved.Count - AlertLimits.HistoryMax
            || round.Settings.Receivers.Exists(receiver => alert.Owed.Contains(receiver.Name))).ToList();
        while (kept.Count > AlertLimits.QueuedMax)
        {
            // The noisiest rule loses its oldest alerts, so that it cannot displace those of other rules and tenants.
            var largest = kept.GroupBy(alert => (alert.Rule, alert.Tenant)).MaxBy(group => group.Count())!;
            var dropped = largest.Take((largest.Count() + 1) / 2).ToHashSet(ReferenceEqualityComparer.Instance);
            kept.RemoveAll(dropped.Contains);
            state.Snapshot.DroppedAt = round.Now;
        }

        resolved.Clear();
        resolved.Add(kept);
    }

    /// <summary>Routing trusts the name and the tenant, so no label from a line can replace them.</summary>
    private static void Describe(AlertRecord alert, Condition condition)
    {
        alert.ClearedAt = 0;
        alert.Labels.Clear();
        alert.Annotations.Clear();
        condition.Describe(alert);
        if (alert.Labels.TryGetValue(TenantLabel, out var own) && own != alert.Tenant)
            alert.Labels["exported_tenant"] = own;
        (alert.Labels[NameLabel], alert.Labels[TenantLabel]) = (alert.Name, alert.Tenant);
        foreach (var (name, _) in alert.Labels.Where(label => label.Value.Length == 0).ToList())
            alert.Labels.Remove(name);
    }

    private static void DescribeExcess(AlertRecord alert, List<Condition> excess, AlertPolicy policy)
    {
        excess[0].Describe(alert);
        foreach (var name in alert.Labels.Keys.Except(policy.CommonLabels).ToList()) alert.Labels.Remove(name);
        alert.Annotations.Clear();
        (alert.Labels[Excess], alert.IsExcess, alert.Value, alert.Example) = ("true", true, excess.Count, "");
        alert.Annotations["summary"] = $"{Amount.Of(excess.Count, "more alert")} with this name";
    }
}
