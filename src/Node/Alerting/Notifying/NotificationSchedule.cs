using Weir.Node.Alerting.Rules;
using Weir.Node.Alerting.State;
using Weir.Protocol.Cluster;

namespace Weir.Node.Alerting.Notifying;

/// <summary>Decides which alerts a receiver gets next. The queue is part of the alerts, which record who knows of
/// them, so it survives a restart with them. Callers hold the state's gate.</summary>
internal sealed class NotificationSchedule(AlertState state, AlertReceiver receiver, long now)
{
    /// <summary>Prometheus' <c>resend-delay</c>.</summary>
    public const long ResendMs = 60_000;

    /// <returns>The alerts of each message that is due, the longest waiting first.</returns>
    public List<List<AlertRecord>> FindDue() =>
    [
        .. state.Snapshot.Resolved.Where(alert => alert.Owed.Contains(receiver.Name))
            .Concat(state.Snapshot.Active.Values
                .Where(alert => alert.FiredAt > 0 && receiver.Accepts(alert) && !state.IsSilenced(alert, now)))
            .GroupBy(alert => (alert.Name, alert.Tenant), (_, alerts) => alerts.ToList())
            .Where(IsDue).OrderBy(alerts => GetSentAt(alerts[0])),
    ];

    public Notification Create(List<AlertRecord> alerts, string externalUrl)
    {
        var copies = alerts.OrderBy(alert => IsKnown(alert) && alert.ResolvedAt == 0)
            .ThenBy(alert => alert.ResolvedAt > 0).Select(alert => alert.Clone()).ToList();
        if (receiver.Options.Tenants.Count == 0 && state.HasSeveralTenants) copies.ForEach(alert => alert.Example = "");
        return new Notification(copies, externalUrl, now);
    }

    /// <summary>Records an accepted message. An alert that has resolved since then is still owed.</summary>
    public void Confirm(List<AlertRecord> alerts, Notification sent)
    {
        var resolved = sent.Alerts.Where(one => one.ResolvedAt > 0)
            .Select(one => (one.Key, one.ResolvedAt)).ToHashSet();
        state.NoteChange(isUrgent: resolved.Count > 0 || !alerts.TrueForAll(IsKnown));
        foreach (var alert in alerts)
        {
            if (!IsKnown(alert)) alert.Notified.Add(receiver.Name);
            if (resolved.Contains((alert.Key, alert.ResolvedAt))) alert.Owed.Remove(receiver.Name);
        }

        var (times, options) = (state.Snapshot.SentAt, receiver.Options);
        var keptMs = (options.RepeatInterval + options.GroupInterval).TotalMilliseconds + ResendMs;
        foreach (var (key, _) in times.Where(one => now - one.Value > keptMs).ToList())
            if (key.StartsWith($"{receiver.Name}\n", StringComparison.Ordinal)) times.Remove(key);
        times[GetKey(alerts[0])] = now;
    }

    private bool IsDue(List<AlertRecord> alerts)
    {
        var elapsed = Math.Abs(now - GetSentAt(alerts[0]));
        var resolved = alerts.FindAll(alert => alert.ResolvedAt > 0);
        if (receiver.Type == ReceiverType.Alertmanager)
            return resolved.Count > 0 || !alerts.TrueForAll(IsKnown) || elapsed >= ResendMs;
        if (resolved.Count == alerts.Count && alerts.Exists(IsKnown)) return true;

        // A partial recovery waits, because the other alerts of an outage usually follow.
        var interval = receiver.Options.GroupInterval.TotalMilliseconds;
        var hasNews = !alerts.TrueForAll(IsKnown) || resolved.Exists(alert => now - alert.ResolvedAt >= interval);
        return (hasNews && elapsed >= interval) || elapsed >= receiver.Options.RepeatInterval.TotalMilliseconds;
    }

    private bool IsKnown(AlertRecord alert) => alert.Notified.Contains(receiver.Name);

    private long GetSentAt(AlertRecord alert) => state.Snapshot.SentAt.GetValueOrDefault(GetKey(alert));

    private string GetKey(AlertRecord alert) => $"{receiver.Name}\n{alert.Name}\n{alert.Tenant}";
}
