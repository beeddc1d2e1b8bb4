using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Moves alerts through their states during one round. An alert is <em>pending</em> while its condition has
/// held for less than <c>for</c>, and then <em>firing</em>. When the condition ends, it is <em>held</em> while counts
/// are missing, and then <em>resolved</em>. It is <em>superseded</em> by a new severity or a new incident, and
/// <em>removed</em> with its rule.</summary>
internal sealed class AlertTracker(AlertMemory memory, IReadOnlyList<AlertReceiver> receivers, long now)
{
    public const string NameLabel = "alertname", TenantLabel = "tenant", SeverityLabel = "severity";

    /// <summary>A rule is evaluated up to this much later than it is due.</summary>
    public const long IntervalMsMax = 10_000;

    private readonly ILookup<string, AlertRecord> _byRule = memory.Snapshot.Active.Values.ToLookup(alert => alert.Rule);

    /// <summary>The number of pending and firing alerts, by tenant.</summary>
    private readonly Dictionary<string, int> _counts =
        memory.Snapshot.Active.Values.CountBy(alert => alert.Tenant).ToDictionary();

    private ILookup<string, AlertRecord>? _ended;

    public static string GetKey(string rule, string tenant, string condition) => $"{rule}/{tenant}/{condition}";

    /// <summary>Returns the rule's alerts that were active when this tracker was created.</summary>
    public IEnumerable<AlertRecord> Find(string rule) => _byRule[rule];

    /// <summary>Whether an alert with this key has fired, and was active at some time between start and end.</summary>
    public bool HasCovered(string key, long start, long end) =>
        FindEnded(key).Append(memory.Snapshot.Active.GetValueOrDefault(key))
            .Any(alert => alert?.FiredAt > 0 && alert.ActiveAt <= end && GetEnd(alert) > start);

    /// <returns>False if a limit was exceeded, so that some conditions were merged into overflow alerts.</returns>
    public bool Update(AlertPolicy policy, IEnumerable<Condition> conditions)
    {
        var before = Find(policy.Rule).Where(alert => alert.Tenant == policy.Tenant).ToDictionary(alert => alert.Key);
        var wasFiring = before.Values.Any(alert => alert.FiredAt > 0);
        var room = Math.Min(AlertLimits.AlertsEachMax - before.Count, GetRoom(policy.Tenant));
        List<Condition> own = [], excess = [];
        foreach (var condition in conditions.DistinctBy(condition => condition.Key))
            (before.ContainsKey(GetKey(policy, condition)) || room-- > 0 ? own : excess).Add(condition);
        if (excess.Count > 0) own.AddRange(CreateOverflow(policy, excess, before));

        var pending = new List<(AlertRecord Alert, bool IsDue)>();
        foreach (var condition in own)
        {
            before.Remove(GetKey(policy, condition), out var alert);
            if (alert is null && !policy.MayFire) continue;
            alert = Refresh(policy, condition, alert ?? Add(policy, condition));
            if (alert.FiredAt == 0 && policy.MayFire) pending.Add((alert, IsDue(policy, condition, alert.ActiveAt)));
        }

        var firesAll = policy.FiresTogether && !wasFiring && pending.Exists(one => one.IsDue);
        foreach (var (alert, _) in pending.Where(one => one.IsDue || firesAll))
        {
            alert.FiredAt = now;
            alert.IsRecurrence |= FindEnded(alert.Key).Any();
            memory.NoteChange(SaveUrgency.Now);
        }

        foreach (var alert in before.Values) Clear(policy, alert);
        return excess.Count == 0;
    }

    /// <summary>Ends an alert whose rule is gone.</summary>
    public void Remove(AlertRecord alert)
    {
        alert.IsRemoved = true;
        End(alert);
    }

    /// <summary>Records or clears the time since which no node has reported on a finding.</summary>
    public void NoteAway(AlertRecord alert, bool isAway)
    {
        var wasAway = alert.AwayAt > 0;
        if (isAway == wasAway) return;
        alert.AwayAt = isAway ? now : 0;
        memory.NoteChange();
    }

    /// <summary>Keeps the history and the notification queue within their limits.</summary>
    public void Trim()
    {
        var resolved = memory.Snapshot.Resolved;
        if (resolved.Count <= AlertLimits.HistoryMax) return;
        var kept = resolved.Where((alert, i) => i >= resolved.Count - AlertLimits.HistoryMax
            || receivers.Any(receiver => alert.Owed.Contains(receiver.Name))).ToList();
        while (kept.Count > AlertLimits.QueuedMax)
        {
            // Drop the older half of the alerts of the noisiest rule in the noisiest tenant, so that they do not
            // displace those of other rules.
            var largest = kept.GroupBy(alert => alert.Tenant).MaxBy(tenant => tenant.Count())!
                .GroupBy(alert => alert.Rule).MaxBy(rule => rule.Count())!;
            var dropped = largest.Take((largest.Count() + 1) / 2).ToHashSet(ReferenceEqualityComparer.Instance);
            kept.RemoveAll(dropped.Contains);
            memory.Snapshot.DroppedAt = now;
        }

        Incidents.Retain(memory.Snapshot, resolved, kept, now);
    }

    /// <summary>Replaces the alert's labels with those of the condition. The <c>alertname</c> and <c>tenant</c> labels
    /// are set last, because routing trusts them and a label from a log line must not override them.</summary>
    public static void SetLabels(AlertRecord alert, Condition condition)
    {
        alert.Labels.Clear();
        alert.Annotations.Clear();
        alert.Commands.Clear();
        condition.Label(alert);
        if (alert.Labels.TryGetValue(TenantLabel, out var own) && own != alert.Tenant)
            alert.Labels["exported_tenant"] = own;
        (alert.Labels[NameLabel], alert.Labels[TenantLabel]) = (alert.Name, alert.Tenant);
        foreach (var (name, _) in alert.Labels.Where(label => label.Value.Length == 0).ToList())
            alert.Labels.Remove(name);
    }

    public static string GetSeverity(AlertRecord alert) => alert.Labels.GetValueOrDefault(SeverityLabel, "");

    /// <returns>0 for <c>info</c> to 3 for <c>critical</c>. An unknown severity is a warning.</returns>
    public static int RankSeverity(AlertRecord alert) => GetSeverity(alert).ToLowerInvariant() switch
    {
        "critical" or "page" or "fatal" or "emergency" => 3,
        "error" or "high" or "major" => 2,
        "info" or "low" or "none" => 0,
        _ => 1,
    };

    private static string GetKey(AlertPolicy policy, Condition condition) =>
        GetKey(policy.Rule, policy.Tenant, condition.Key);

    /// <returns>When the alert's condition stopped holding; <c>long.MaxValue</c> if it still holds.</returns>
    private static long GetEnd(AlertRecord alert) => alert.HeldAt > 0 ? alert.HeldAt
        : alert.ResolvedAt > 0 ? alert.ResolvedAt : long.MaxValue;

    private IEnumerable<AlertRecord> FindEnded(string key) =>
        (_ended ??= memory.Snapshot.Resolved.ToLookup(alert => alert.Key))[key];

    /// <summary>Returns how many more alerts a tenant may have. At the limit for all tenants, each tenant still gets an
    /// equal share.</summary>
    private int GetRoom(string tenant)
    {
        var share = AlertLimits.AlertsMax / (_counts.Count + (_counts.ContainsKey(tenant) ? 0 : 1));
        var free = AlertLimits.AlertsMax - memory.Snapshot.Active.Count;
        return Math.Max(free, share - _counts.GetValueOrDefault(tenant));
    }

    private List<Condition> CreateOverflow(
        AlertPolicy policy, List<Condition> excess, Dictionary<string, AlertRecord> before)
    {
        var overflow = OverflowAlerts.Create(
            policy, excess, receivers, key => before.ContainsKey(GetKey(policy.Rule, policy.Tenant, key)));
        // The key of an overflow alert includes the labels that receivers match on. If an alert without such labels
        // gains some, move it to its new key, so that its receivers are not notified that it has resolved.
        var unrouted = GetKey(policy.Rule, policy.Tenant, OverflowAlerts.Key);
        var heir = overflow.Select(one => GetKey(policy, one)).FirstOrDefault(key => !before.ContainsKey(key));
        var isRouted = !overflow.Exists(one => one.Key == OverflowAlerts.Key);
        if (heir is not null && isRouted && before.Remove(unrouted, out var old))
        {
            memory.Snapshot.Active.Remove(unrouted);
            old.Key = heir;
            memory.Snapshot.Active[heir] = before[heir] = old;
        }

        return overflow;
    }

    private bool IsDue(AlertPolicy policy, Condition condition, long since)
    {
        var delayMs = policy.IsDelayed ? AlertLimits.DoubtMsMax - IntervalMsMax : 0;
        return condition.IsLate || now - since >= policy.For.TotalMilliseconds + delayMs;
    }

    private AlertRecord Add(AlertPolicy policy, Condition condition)
    {
        _counts[policy.Tenant] = _counts.GetValueOrDefault(policy.Tenant) + 1;
        memory.NoteChange();
        var key = GetKey(policy, condition);
        return memory.Snapshot.Active[key] = new AlertRecord
        {
            Key = key, Rule = policy.Rule, Name = policy.Name, Tenant = policy.Tenant, ActiveAt = now,
        };
    }

    /// <returns>The updated alert, or the new record that supersedes it after a recurrence or a change of
    /// severity.</returns>
    private AlertRecord Refresh(AlertPolicy policy, Condition condition, AlertRecord alert)
    {
        var isOver = alert.HeldAt > 0 && now - alert.HeldAt >= policy.KeepFiringFor.TotalMilliseconds;
        if (alert.FiredAt > 0 && alert.RecurredAt == 0 && isOver && (condition.IsLate || !policy.IsResumed(alert)))
            alert.RecurredAt = condition.Since > 0 ? condition.Since : now;
        if (alert.RecurredAt > 0 && policy.MayFire && IsDue(policy, condition, alert.RecurredAt))
        {
            alert = Supersede(alert, isNewIncident: true);
            alert.ActiveAt = alert.RecurredAt;
            alert.RecurredAt = 0;
        }

        if (alert.RecurredAt == 0) alert.HeldAt = 0;
        alert.ClearedAt = 0;
        if (alert.FiredAt == 0 && condition.Since > 0) alert.ActiveAt = Math.Min(alert.ActiveAt, condition.Since);
        var described = new AlertRecord { Name = alert.Name, Tenant = alert.Tenant };
        SetLabels(described, condition);
        // Keep the severity while counts are missing. A lower severity would report a partial recovery that may not be
        // real.
        if (alert.FiredAt > 0 && RankSeverity(described) < RankSeverity(alert) && policy.IsHeld(alert))
        {
            described.Labels[SeverityLabel] = GetSeverity(alert);
            if (GetSeverity(alert).Length == 0) described.Labels.Remove(SeverityLabel);
        }

        if (alert.FiredAt > 0 && GetSeverity(described) != GetSeverity(alert))
        {
            alert = Supersede(alert, isNewIncident: false);
            alert.Variant = $"/{GetSeverity(described)}";
        }

        alert.Labels.Clear();
        alert.Labels.Add(described.Labels);
        alert.Annotations.Clear();
        alert.Annotations.Add(described.Annotations);
        alert.Commands.Clear();
        alert.Commands.Add(described.Commands);
        alert.IsLate |= condition.IsLate;
        condition.Annotate?.Invoke(alert);
        return alert;
    }

    /// <summary>Handles an alert whose condition no longer holds.</summary>
    private void Clear(AlertPolicy policy, AlertRecord alert)
    {
        alert.RecurredAt = 0;
        if (policy.IsHeld(alert))
        {
            if (alert.HeldAt == 0) memory.NoteChange();
            if (alert.HeldAt == 0) alert.HeldAt = now;
            if (alert.FiredAt > 0 || now - alert.HeldAt < AlertLimits.DoubtMsMax) return;
        }

        if (alert.ClearedAt == 0) alert.ClearedAt = now;
        if (alert.FiredAt == 0 || now - alert.ClearedAt >= policy.KeepFiringFor.TotalMilliseconds) End(alert);
    }

    /// <summary>Resolves a firing alert, or forgets a pending one.</summary>
    private void End(AlertRecord alert)
    {
        memory.Snapshot.Active.Remove(alert.Key);
        memory.NoteChange(alert.FiredAt > 0 ? SaveUrgency.Now : SaveUrgency.Soon);
        if (alert.FiredAt == 0) return;
        var wanting = ListWanting(alert);
        // Queue the resolution for the receivers that know this alert or one that it superseded, and for those that
        // match it but were never notified.
        alert.Notified.Add(alert.Owed.Except(wanting).Except(alert.Notified).ToList());
        alert.Owed.Clear();
        alert.Owed.Add(wanting.Union(alert.Notified));
        alert.ResolvedAt = now;
        memory.Snapshot.Resolved.Add(alert);
    }

    /// <summary>Replaces an alert with a copy. The original record is resolved, because a message that refers to it may
    /// be in flight.</summary>
    /// <returns>The successor, which no receiver knows yet. For a new incident, it is pending.</returns>
    private AlertRecord Supersede(AlertRecord alert, bool isNewIncident)
    {
        var successor = memory.Snapshot.Active[alert.Key] = alert.Clone();
        successor.FiredAt = isNewIncident ? 0 : now;
        successor.IsRecurrence = true;
        successor.IsLate = false;
        successor.AnnouncedAt = 0;
        successor.Incident = 0;
        successor.Notified.Clear();
        successor.ToldAt.Clear();

        // After a change of severity, only a receiver that identifies alerts by their labels is notified that the old
        // labels have resolved. A chat gets just the successor, and so does every receiver after a new incident.
        var carried = receivers.Where(receiver => isNewIncident || receiver.Type.IsChat)
            .Select(receiver => receiver.Name).Intersect(alert.Notified.Union(alert.Owed)).ToList();
        var told = alert.Notified.ToList();
        alert.Notified.Add(alert.Owed.Except(carried).Except(told).ToList());
        successor.Owed.Clear();
        successor.Owed.Add(carried);
        alert.Owed.Clear();
        alert.Owed.Add(ListWanting(alert).Union(alert.Notified).Except(told.Intersect(carried)).ToList());
        alert.IsSuperseded = true;
        alert.ResolvedAt = now;
        memory.Snapshot.Resolved.Add(alert);
        memory.NoteChange(SaveUrgency.Now);
        return successor;
    }

    private List<string> ListWanting(AlertRecord alert) => memory.IsSilenced(alert, now) ? []
        : [.. receivers.Where(receiver => receiver.Accepts(alert)).Select(receiver => receiver.Name)];
}
