using Google.Protobuf;
using Weir.Node.Watch.Alerting.Evaluation;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.State;

/// <summary>Merges the alerts of one writer's state into another's, including which receivers were notified. The target
/// keeps its own counts, rules and pending alerts. The times of both states must refer to the same clock.</summary>
/// <seealso href="docs/formats/alerts.md"/>
internal sealed class AlertMerge
{
    private readonly AlertSnapshot _target;
    private readonly AlertSnapshot _source;
    private readonly long _targetSavedAt;
    private readonly long _sourceSavedAt;
    private readonly long _now;

    /// <summary>Alerts that only one state has, because the other one has dropped them from its history.</summary>
    private readonly HashSet<AlertRecord> _outdated = new(ReferenceEqualityComparer.Instance);

    /// <param name="target">Its records are changed in place, because a message with them may be in flight.</param>
    /// <param name="source">Must not be used afterwards.</param>
    /// <param name="isTargetLive">Whether the target is being evaluated. It is then up to date, no matter when it was
    /// last saved.</param>
    public AlertMerge(AlertMemory target, AlertMemory source, bool isTargetLive, long now)
    {
        _target = target.Snapshot;
        _source = source.Snapshot;
        _targetSavedAt = isTargetLive ? long.MaxValue : target.SavedAt;
        _sourceSavedAt = source.SavedAt;
        _now = now;
    }

    /// <summary>How far a receiver has been notified about an alert. When two records are merged, the more advanced
    /// value wins.</summary>
    private enum Progress { AwaitsFiring, NeedsNothing, KnowsFiring, KnowsEnd }

    /// <returns>A description of each alert that fires or still needs a notification. States that agree return equal
    /// sets.</returns>
    public static HashSet<string> DescribeOpen(AlertSnapshot snapshot) =>
    [
        .. from alert in Incidents.ListFired(snapshot).Concat(snapshot.Events)
           where alert.Owed.Count > 0 || (IsFiring(alert) && !alert.IsEvent)
           select string.Join(
               '\n', alert.Key, AlertTracker.GetSeverity(alert), IsFiring(alert),
               string.Join(',', alert.Notified.Order(StringComparer.Ordinal)),
               string.Join(',', alert.Owed.Order(StringComparer.Ordinal))),
    ];

    public void Run()
    {
        Incidents.AssignIds(_target);
        Incidents.AssignIds(_source);
        var wasFiring = _target.Active.Values.Where(alert => alert.FiredAt > 0).ToList();
        var alerts = JoinById([.. Incidents.ListFired(_target)], [.. Incidents.ListFired(_source)]);
        var events = JoinById([.. _target.Events], [.. _source.Events]);
        alerts = [.. alerts.GroupBy(alert => alert.Key).SelectMany(JoinSeries)];

        foreach (var alert in wasFiring) _target.Active.Remove(alert.Key);
        foreach (var alert in alerts.Where(IsFiring)) _target.Active[alert.Key] = alert;
        foreach (var alert in wasFiring.Where(alert => !_outdated.Contains(alert))) KeepPendingTime(alert);

        foreach (var (id, incident) in _source.Closed) Incidents.Close(_target, id, incident);
        _target.ForgottenUntil = Math.Max(_target.ForgottenUntil, _source.ForgottenUntil);
        Store(_target.Resolved, alerts.Where(alert => !IsFiring(alert)).OrderBy(alert => alert.ResolvedAt),
            AlertLimits.HistoryMax, AlertLimits.QueuedMax);
        Store(_target.Events, events.Where(alert => !_outdated.Contains(alert)).OrderBy(alert => alert.FiredAt),
            AlertLimits.EventHistoryMax, AlertLimits.EventsQueuedMax);
        Incidents.Expire(_target, _now);
    }

    private static bool IsFiring(AlertRecord alert) => alert.ResolvedAt == 0;

    private static long GetEnd(AlertRecord alert) => IsFiring(alert) ? long.MaxValue : alert.ResolvedAt;

    /// <returns>The receiver's progress, and the time of the last message that reported the alert to it as
    /// firing.</returns>
    private static (long ToldAt, Progress Progress) GetProgress(AlertRecord alert, string receiver)
    {
        var isOpen = IsFiring(alert) || alert.Owed.Contains(receiver);
        if (!alert.Notified.Contains(receiver)) return (0, isOpen ? Progress.AwaitsFiring : Progress.NeedsNothing);
        return (alert.ToldAt.GetValueOrDefault(receiver), isOpen ? Progress.KnowsFiring : Progress.KnowsEnd);
    }

    /// <summary>Merges two records of one incident. The incident has ended if either record says so. The resolution is
    /// sent again to a receiver to which the other writer has since repeated the firing.</summary>
    /// <param name="resolvedAt">When the other record was resolved; 0 if it still fires.</param>
    private static void Join(AlertRecord alert, AlertRecord other, long resolvedAt)
    {
        var receivers = alert.Notified.Union(alert.Owed).Union(other.Notified).Union(other.Owed).ToList();
        var furthest = receivers.ConvertAll(name => new[] { GetProgress(alert, name), GetProgress(other, name) }.Max());
        var knowPredecessor = alert.Owed.Union(other.Owed).ToList();
        if (IsFiring(alert) && resolvedAt > 0)
        {
            alert.IsRemoved = other.IsRemoved;
            alert.IsSuperseded = other.IsSuperseded;
        }

        alert.ResolvedAt = Math.Max(alert.ResolvedAt, resolvedAt);
        alert.Notified.Clear();
        alert.Owed.Clear();
        if (IsFiring(alert)) alert.Owed.Add(knowPredecessor);
        foreach (var (receiver, (toldAt, progress)) in receivers.Zip(furthest))
        {
            if (toldAt > 0) alert.ToldAt[receiver] = toldAt;
            if (progress is Progress.KnowsFiring or Progress.KnowsEnd) alert.Notified.Add(receiver);
            if (!IsFiring(alert) && progress is Progress.AwaitsFiring or Progress.KnowsFiring) alert.Owed.Add(receiver);
        }
    }

    /// <summary>Prepares a firing alert for its end: receivers that know only its predecessor must get the resolution
    /// too.</summary>
    private static void IncludePredecessor(AlertRecord alert)
    {
        if (IsFiring(alert)) alert.Notified.Add(alert.Owed.Except(alert.Notified).ToList());
    }

    private static void JoinEvent(AlertRecord alert, AlertRecord other)
    {
        foreach (var receiver in alert.Owed.Except(other.Owed).ToList()) alert.Owed.Remove(receiver);
    }

    /// <returns>The target's records, and those that only the source has.</returns>
    private List<AlertRecord> JoinById(List<AlertRecord> own, List<AlertRecord> others)
    {
        var added = others.ToDictionary(alert => alert.Incident);
        // The source's times were converted with an estimate of the offset between the two writers' clocks, which is
        // wrong by the delay of a message. For an incident that both states have, the difference between its two firing
        // times is that error. Keep it by alert key, to correct the source's other times.
        var clockErrors = new Dictionary<string, long>();
        foreach (var alert in own)
        {
            if (!added.Remove(alert.Incident, out var other))
            {
                if (Incidents.IsClosed(_source, alert) || _targetSavedAt < _source.ForgottenUntil) _outdated.Add(alert);
                continue;
            }

            var errorMs = alert.FiredAt - other.FiredAt;
            clockErrors[alert.Key] = errorMs;
            if (alert.IsEvent) JoinEvent(alert, other);
            else Join(alert, other, IsFiring(other) ? 0 : other.ResolvedAt + errorMs);
        }

        foreach (var alert in added.Values)
        {
            AlertMemory.Shift(alert, clockErrors.GetValueOrDefault(alert.Key));
            if (Incidents.IsClosed(_target, alert) || _sourceSavedAt < _target.ForgottenUntil) _outdated.Add(alert);
            else if (!alert.IsEvent) Adopt(alert);
        }

        return [.. own, .. added.Values];
    }

    private void Adopt(AlertRecord alert)
    {
        // Copy the times of the last notifications, so that the alert is not repeated to its receivers at once.
        foreach (var key in alert.Notified.Select(receiver => NotificationSchedule.GetKey(receiver, alert)))
        {
            if (_source.SentAt.TryGetValue(key, out var sentAt) && sentAt > _target.SentAt.GetValueOrDefault(key))
                _target.SentAt[key] = sentAt;
        }

        if (!IsFiring(alert)) return;
        alert.CountedElsewhereAt = _sourceSavedAt;
        // Translate the alert's set of nodes, because each state gives the nodes its own slot numbers.
        var slots = alert.Nodes;
        alert.Nodes = ByteString.Empty;
        foreach (var (id, node) in _source.Nodes.Where(node => NodeSet.Contains(slots, node.Value.Slot)))
            if (_target.Nodes.TryGetValue(id, out var own)) alert.Nodes = NodeSet.Add(alert.Nodes, own.Slot);
    }

    /// <returns>The incidents of one key, of which only the last can be firing.</returns>
    private List<AlertRecord> JoinSeries(IEnumerable<AlertRecord> series)
    {
        // Sort by firing time. An incident that ended in the millisecond in which it fired comes before its successor
        // from that millisecond.
        var ordered = series.OrderBy(alert => (alert.FiredAt, alert.ResolvedAt != alert.FiredAt, alert.Incident));
        var incidents = new List<AlertRecord>();
        var previous = new Dictionary<string, AlertRecord>(); // the latest incident of each severity
        foreach (var alert in ordered)
        {
            var severity = AlertTracker.GetSeverity(alert);
            var earlier = previous.GetValueOrDefault(severity);
            if (earlier is not null && GetEnd(earlier) > alert.FiredAt)
            {
                if (_outdated.Contains(alert) && !_outdated.Contains(earlier))
                {
                    // The outdated alert adds nothing, but it may still overlap the next one.
                    if (!IsFiring(alert) && alert.ResolvedAt > GetEnd(earlier)) previous[severity] = alert;
                    continue;
                }

                JoinConcurrent(alert, earlier);
                incidents.RemoveAll(incident => ReferenceEquals(incident, earlier));
            }

            previous[severity] = alert;
            incidents.Add(alert);
        }

        incidents.RemoveAll(_outdated.Contains);
        foreach (var (alert, next) in incidents.Zip(incidents.Skip(1)).Where(pair => IsFiring(pair.First)))
        {
            // Supersede a firing alert that has a successor. The writers have sent different severities, and a receiver
            // may show both.
            IncludePredecessor(alert);
            alert.Owed.Clear();
            alert.Owed.Add(alert.Notified);
            alert.IsSuperseded = true;
            alert.ResolvedAt = next.FiredAt;
        }

        return incidents;
    }

    /// <summary>Merges the incidents of two writers that each fired the same alert, which a receiver sees as
    /// one.</summary>
    private void JoinConcurrent(AlertRecord alert, AlertRecord earlier)
    {
        // Both records are marked as outdated if two writers have already merged them, and each has kept a different
        // one. The later record is then kept.
        if (!_outdated.Remove(alert) && _outdated.Contains(earlier))
        {
            // Ignore the outdated record's notifications, but keep its end, which also resolves the alert that replaced
            // it.
            if (IsFiring(earlier)) return;
            earlier.Notified.Clear();
            earlier.Owed.Clear();
        }

        Incidents.Close(_target, earlier, _now);
        if (!IsFiring(alert)) IncludePredecessor(earlier);
        if (!IsFiring(earlier)) IncludePredecessor(alert);
        alert.CountedElsewhereAt = Math.Max(alert.CountedElsewhereAt, earlier.CountedElsewhereAt);
        Join(alert, earlier, earlier.ResolvedAt);
    }

    /// <summary>If the merge has resolved a firing alert because the other writer had resolved it, adds a pending alert
    /// with the same start time. That alert fires at once if its condition still holds here.</summary>
    private void KeepPendingTime(AlertRecord alert)
    {
        if (HostCheckKind.IsFinding(alert) || _target.Active.ContainsKey(alert.Key)) return;
        _target.Active[alert.Key] = new AlertRecord
        {
            Key = alert.Key, Rule = alert.Rule, Name = alert.Name, Tenant = alert.Tenant, ActiveAt = alert.ActiveAt,
            Labels = { alert.Labels },
        };
    }

    /// <summary>Replaces a list of alerts, keeping the history and those that await a notification. Normally only the
    /// evaluator drops notifications. The limit here is for the case that no evaluator takes over the other writers'
    /// queue.</summary>
    private void Store(IList<AlertRecord> list, IEnumerable<AlertRecord> oldestFirst, int historyMax, int queuedMax)
    {
        list.Clear();
        foreach (var alert in oldestFirst) list.Add(alert);
        var kept = list.Where((alert, i) => i >= list.Count - historyMax || alert.Owed.Count > 0);
        Incidents.Retain(_target, list, [.. kept.TakeLast(2 * queuedMax)], _now);
    }
}
