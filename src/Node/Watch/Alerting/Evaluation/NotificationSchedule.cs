using Weir.Node.Watch.Alerting.Receivers;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Secrets;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Decides which notifications are due. There is no separate queue: each alert records which receivers were
/// notified, so pending notifications survive a restart. It lives for one term of the evaluator.</summary>
internal sealed class NotificationSchedule(AlertMemory memory)
{
    /// <summary>A notification is dropped if the receiver still rejects it this long after the alert ended.</summary>
    private const long RejectedMsMax = TimeSpan.MillisecondsPerDay;

    /// <summary>How long a critical finding waits before it is sent ahead of the group interval, which is allowed if
    /// the receiver has not yet been notified about its service. The wait lets services that fail together share a
    /// message.</summary>
    private const long GatherMs = 20_000;

    private readonly Dictionary<Rejection, (long Until, Fault Fault)> _setAside = [];
    private string _settingsDigest = "";

    /// <summary>Whether a message about a critical finding can become due within seconds.</summary>
    public bool IsGathering { get; private set; }

    private IEnumerable<AlertRecord> Alerts => memory.Snapshot.Active.Values.Concat(memory.Snapshot.Resolved);

    /// <summary>Makes the alerts that receivers have rejected due again.</summary>
    public void NoteReload() => _setAside.Clear();

    /// <returns>The faults of the alerts that a receiver has rejected, and that are not retried yet.</returns>
    public IEnumerable<Fault> Review(AlertSettings settings, long now)
    {
        if (settings.Digest != _settingsDigest) NoteReload();
        _settingsDigest = settings.Digest;
        IsGathering = Alerts.Any(alert => now - alert.FiredAt < GatherMs && IsCriticalFinding(alert));
        if (_setAside.Count == 0) return [];
        var keys = Alerts.Concat(memory.Snapshot.Events).Select(alert => alert.Key).ToHashSet();
        foreach (var (rejection, (until, _)) in _setAside)
            if (now >= until || !keys.Contains(rejection.Key)) _setAside.Remove(rejection);
        return _setAside.Values.Select(one => one.Fault).Distinct();
    }

    /// <param name="skipped">How many due messages to pass over, so that one that fails does not block the
    /// others.</param>
    /// <returns>The due message whose alert name and tenant were sent least recently, with messages about new errors
    /// last; null if none is due.</returns>
    public DueMessage? FindDue(AlertReceiver receiver, long now, int skipped)
    {
        var active = memory.Snapshot.Active.Values.Where(alert => alert.FiredAt > 0).ToList();
        var due = memory.Snapshot.Resolved.Where(alert => alert.Owed.Contains(receiver.Name))
            .Concat(active.Where(alert => receiver.Accepts(alert) && !memory.IsSilenced(alert, now)))
            .GroupBy(alert => GetKey(receiver, alert))
            .Select(alerts => (alerts.Key, Updates: Plan(receiver, alerts, now)))
            .Where(group => group.Updates.Count > 0 && (IsDue(receiver, group.Key, group.Updates, now)
                || HasOtherService(receiver, group.Updates, now)))
            .OrderBy(group => memory.Snapshot.SentAt.GetValueOrDefault(group.Key)).ToList();
        due.AddRange(ListEvents(receiver, now));
        if (due.Count == 0) return null;

        var (key, updates) = due[skipped % due.Count];
        var hidesExamples = receiver.Options.Tenants.Count == 0 && memory.HasSeveralTenants;
        foreach (var update in updates) Show(receiver, update, hidesExamples);
        var isFiring = updates.Exists(update => update.IsFiring) || active.Exists(alert =>
            GetKey(receiver, alert) == key && (IsKnown(receiver, alert) || alert.Owed.Contains(receiver.Name)));
        // A message that is sent early only because another service has failed does not count towards the limit on
        // immediate messages.
        var hasNewFiring =
            updates.Exists(update => !IsKnown(receiver, update.Head)) && IsDue(receiver, key, updates, now);
        return new DueMessage(
            key,
            [.. updates.OrderBy(update => !IsKnown(receiver, update.Head) ? 0 : update.IsFiring ? 2 : 1)], isFiring,
            hasNewFiring, now);
    }

    /// <summary>Records that the receiver accepted a message. An alert that has resolved since then still needs a
    /// notification.</summary>
    public void Confirm(AlertReceiver receiver, DueMessage message, long now)
    {
        memory.NoteChange();
        if (message.Updates is [{ Head: { IsEvent: true } sent }])
        {
            sent.Owed.Remove(receiver.Name);
            memory.NoteChange(SaveUrgency.Now);
            return;
        }

        foreach (var (head, isFiring, earlier) in message.Updates)
        {
            if (!isFiring || earlier.Count > 0 || !IsKnown(receiver, head)) memory.NoteChange(SaveUrgency.Now);
            if (!IsKnown(receiver, head))
            {
                head.Notified.Add(receiver.Name);
                head.IsLate |= head.ResolvedAt > 0;
                if (receiver.Type.GroupsAlerts) head.AnnouncedAt = now;
            }

            if (!isFiring) head.Owed.Remove(receiver.Name);
            else head.ToldAt[receiver.Name] = Math.Max(now, head.ToldAt.GetValueOrDefault(receiver.Name) + 1);
            foreach (var alert in earlier) alert.Owed.Remove(receiver.Name);
        }

        if (message.IsLast) NoteSent(receiver, message, now);
    }

    /// <summary>Records that the receiver has rejected a message with one update.</summary>
    public void SetAside(AlertReceiver receiver, DueMessage message, Fault failure, long now)
    {
        var update = message.Updates[0];
        var fault = AlertFaults.Rejected.Create(receiver.Name).With("alert", update.Head.Name)
            .With("status", failure["status"]).With("error", failure["error"]);
        var until = now + (long)receiver.Options.RepeatInterval.TotalMilliseconds;
        _setAside[Identify(receiver, update)] = (until, fault);
        var endedAt = update.Head.IsEvent ? update.Head.FiredAt : update.Head.ResolvedAt;
        if (endedAt > 0 && now - endedAt >= RejectedMsMax)
            foreach (var alert in update.Earlier.Append(update.Head)) alert.Owed.Remove(receiver.Name);
        // Record the split message as sent, so that its earlier parts are not repeated.
        if (message.IsLast && message.IsPart) NoteSent(receiver, message, now);
    }

    /// <returns>The key of the alerts that share a message with this one.</returns>
    public static string GetKey(string receiver, AlertRecord alert) => $"{receiver}\n{alert.Name}\n{alert.Tenant}";

    private static bool IsKnown(AlertReceiver receiver, AlertRecord alert) => alert.Notified.Contains(receiver.Name);

    private static string GetKey(AlertReceiver receiver, AlertRecord alert) => GetKey(receiver.Name, alert);

    private static bool IsCriticalFinding(AlertRecord alert) =>
        HostCheckKind.IsFinding(alert) && AlertTracker.GetSeverity(alert) == "critical";

    /// <returns>The same text for the findings with one name, subject and severity on all nodes.</returns>
    private static string GetSubject(AlertRecord alert) =>
        string.Join('\n', alert.Labels.Where(label => label.Key != "node").Select(label => $"{label}")
            .Order(StringComparer.Ordinal));

    private static Rejection Identify(AlertReceiver receiver, SeriesUpdate update) =>
        new(receiver.Name, update.Head.Key, update.Head.FiredAt, update.IsFiring);

    /// <summary>Chooses which alert of a series to send: of those that the receiver has missed, the most severe, and
    /// then the newest.</summary>
    /// <param name="alerts">The alerts of one series, oldest first.</param>
    private static SeriesUpdate Choose(AlertReceiver receiver, List<AlertRecord> alerts, long now)
    {
        var missed = alerts.Where(alert => !IsKnown(receiver, alert)).Reverse().MaxBy(AlertTracker.RankSeverity);
        var head = missed ?? alerts[^1];
        // An alert that had already ended when it was first announced is sent as firing for a while, because
        // Alertmanager drops an alert that resolves within its group_wait.
        var lingers = receiver.Type.GroupsAlerts && head.IsLate && now - head.AnnouncedAt < IReceiverType.ResendMs;
        return new SeriesUpdate(
            head, missed is not null || head.ResolvedAt == 0 || lingers,
            [.. alerts.TakeWhile(alert => !ReferenceEquals(alert, head))]);
    }

    private void Show(AlertReceiver receiver, SeriesUpdate update, bool hidesExample)
    {
        // An earlier alert with the same labels is not sent, because its resolution would also resolve the head.
        var replaced = update.Earlier.Where(alert => !receiver.Type.IsChat && IsKnown(receiver, alert)
            && AlertTracker.GetSeverity(alert) != AlertTracker.GetSeverity(update.Head));
        foreach (var alert in replaced.Prepend(update.Head))
        {
            var copy = alert.Clone();
            copy.Key += alert.Variant;
            if (memory.HostsHaveSeveralTenants && HostCheckKind.IsFinding(copy)) copy.Example = "";
            copy.Example = hidesExample ? "" : Quote(receiver, SecretMask.Apply(copy.Example));
            if (hidesExample && copy.IsEvent) ErrorEvents.HideTitle(copy);
            // Users write the summaries of their rules. Those of Weir can quote a line, a platform or an endpoint.
            var hasOwnSummary = copy.IsEvent || copy.Tenant.Length == 0;
            if (hasOwnSummary && copy.Annotations.TryGetValue("summary", out var summary))
                copy.Annotations["summary"] = Quote(receiver, summary);
            if (update.IsFiring && ReferenceEquals(alert, update.Head))
            {
                copy.ResolvedAt = 0;
                copy.IsRemoved = copy.IsSuperseded = false;
            }

            update.Shown.Add(copy);
        }
    }

    private static string Quote(AlertReceiver receiver, string text) =>
        MessageText.BreakMentions(receiver.GetsPersonalData ? text : PersonalDataMask.Apply(text));

    /// <summary>Lists the new errors that the receiver has not got yet. Each is a message of its own, and is due at
    /// once.</summary>
    private IEnumerable<(string Key, List<SeriesUpdate> Updates)> ListEvents(AlertReceiver receiver, long now) =>
        from alert in memory.Snapshot.Events
        where alert.Owed.Contains(receiver.Name) && receiver.Accepts(alert) && !memory.IsSilenced(alert, now)
        let update = new SeriesUpdate(alert, IsFiring: true, [])
        where !_setAside.ContainsKey(Identify(receiver, update))
        select (alert.Key, new List<SeriesUpdate> { update });

    private List<SeriesUpdate> Plan(AlertReceiver receiver, IEnumerable<AlertRecord> alerts, long now) =>
    [
        .. alerts.GroupBy(alert => alert.Key, (_, series) => Choose(receiver, [.. series], now))
            .Where(update => !_setAside.ContainsKey(Identify(receiver, update))),
    ];

    private bool IsDue(AlertReceiver receiver, string key, List<SeriesUpdate> updates, long now)
    {
        var elapsed = now - memory.Snapshot.SentAt.GetValueOrDefault(key);
        var news = updates.FindAll(update => !IsKnown(receiver, update.Head));
        var ended = updates.FindAll(update => !update.IsFiring);
        if (receiver.Type.GroupsAlerts) return news.Count + ended.Count > 0 || elapsed >= IReceiverType.ResendMs;

        var interval = receiver.GroupInterval.TotalMilliseconds;
        var knowsFiring = updates.Count > news.Count + ended.Count;
        if (!knowsFiring && news.Count == 0) return true;
        if (elapsed >= receiver.Options.RepeatInterval.TotalMilliseconds) return true;
        if (news.Count > 0 && elapsed >= interval) return true;

        // A new firing is sent without delay, at most twice per interval, unless it only joins alerts that the receiver
        // already knows to be firing.
        var isPrompt = news.Count > 0 && (!knowsFiring || news.Exists(update => update.Head.IsRecurrence));
        if (isPrompt && now - (memory.Snapshot.Firings.GetValueOrDefault(key)?.Previous ?? 0) >= interval) return true;

        // If only some alerts have resolved, wait for the group interval, because the other alerts of an outage usually
        // follow.
        return elapsed >= interval && ended.Exists(update => now - update.Head.ResolvedAt >= interval);
    }

    /// <summary>Whether a critical finding has waited long enough, and the receiver was not notified about its service
    /// within the interval. A service that flaps, or fails on one node after another, is thus sent early only
    /// once.</summary>
    private bool HasOtherService(AlertReceiver receiver, List<SeriesUpdate> updates, long now)
    {
        if (receiver.Options.GroupInterval is not null) return false;
        var waiting = updates.Select(update => update.Head)
            .Where(alert => !IsKnown(receiver, alert) && IsCriticalFinding(alert) && now - alert.FiredAt >= GatherMs)
            .ToList();
        if (waiting.Count == 0) return false;

        var interval = receiver.GroupInterval.TotalMilliseconds;
        var told = Alerts.Where(alert => alert.Rule == waiting[0].Rule && IsKnown(receiver, alert))
            .Where(alert => alert.ResolvedAt == 0 || now - alert.ResolvedAt < interval);
        return waiting.Select(GetSubject).Except(told.Select(GetSubject)).Any();
    }

    private void NoteSent(AlertReceiver receiver, DueMessage message, long now)
    {
        var (times, firings, options) = (memory.Snapshot.SentAt, memory.Snapshot.Firings, receiver.Options);
        var keptMs = (options.RepeatInterval + receiver.GroupInterval).TotalMilliseconds + IReceiverType.ResendMs;
        foreach (var (key, _) in times.Where(one => now - one.Value > keptMs).ToList())
        {
            if (!key.StartsWith($"{receiver.Name}\n", StringComparison.Ordinal)) continue;
            times.Remove(key);
            firings.Remove(key);
        }

        times[message.Key] = now;
        if (message.HasNewFiring)
            firings[message.Key] = new() { Last = now, Previous = firings.GetValueOrDefault(message.Key)?.Last ?? 0 };
        memory.NoteChange();
    }

    private readonly record struct Rejection(string Receiver, string Key, long FiredAt, bool IsFiring);
}
