using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Secrets;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Turns new kinds of errors into events, within each service's limit, for one round. An event is sent once to
/// each receiver, and never resolves.</summary>
internal sealed class ErrorEvents(AlertMemory memory, EvaluationRound round)
{
    /// <summary>The summary of withheld errors is sent once no new kind has arrived for <c>QuietMs</c>, and at the
    /// latest after <c>GatherMsMax</c>. <c>QuietMs</c> is longer than a multi-line entry stays open.</summary>
    private const long QuietMs = 7000, GatherMsMax = 60_000;

    private const long HourMs = TimeSpan.MillisecondsPerHour;

    /// <summary>An event's link to the web UI searches from this long before the event, because a line can be read
    /// late.</summary>
    private const long LookBackMs = TimeSpan.MillisecondsPerDay;

    /// <summary>The limit on the former names of a service, in one summary event. Receivers also match on these names,
    /// and a Kubernetes workload has one for each of its containers.</summary>
    private const int FormerServicesMax = 32;

    private readonly KindState _state = memory.Snapshot.Kinds;

    private long Now => round.Now + _state.ClockOffsetMs;

    /// <summary>Whether a summary of withheld errors will be due within a minute.</summary>
    public static bool IsGathering(KindState? state) =>
        state?.Budgets.Values.Any(budget => budget.Withheld > 0 && budget.SummaryAt == 0) == true;

    /// <summary>Removes the error's title from the event's <c>summary</c> annotation. The title is text from a log
    /// line, so it must be hidden whenever example lines are.</summary>
    public static void HideTitle(AlertRecord copy)
    {
        if (copy.Labels.ContainsKey(RuleLabels.ErrorKind))
            copy.Annotations["summary"] = Describe(GetPath(copy), "");
    }

    /// <summary>Whether a silence's matcher names the event's service as Weir displays it, or its scope (Compose
    /// project or namespace). Both can differ from the event's labels.</summary>
    public static bool IsShownWith(AlertRecord alert, string label, string value) => label switch
    {
        RuleLabels.Service => alert.ShownName.Length > 0 && (value == alert.ShownName || value == GetPath(alert)),
        RuleLabels.Scope => alert.Scope.Length > 0 && value == alert.Scope,
        _ => false,
    };

    /// <param name="id">The rule's key in <see cref="KindState.Rules"/>.</param>
    /// <param name="isRepeat">The kind of error has already occurred in another Compose project or namespace.</param>
    public void Announce(string id, AlertRule rule, ReportedKind kind, bool isNewFamily, bool isRepeat)
    {
        var details = kind.Key.Details;
        var service = details?.RenamedService.Length > 0 ? details.RenamedService : kind.Key.Service;
        var formerNames = new[] { kind.Key.Service, details?.FormerWorkload ?? "" }.Except([service, ""]).ToList();
        if (formerNames.Prepend(service).Any(name => IsSilenced(rule, kind, name))) return;

        var alert = Create(rule, kind, service);
        var budget = GetBudget(id, kind, service);
        Expire(budget);
        // Errors with a stack trace have their own budget, so that the 502s of a restart cannot crowd out the exception
        // that follows.
        var hasTrace = details?.Identity.HasTrace == true;
        var sentAt = hasTrace ? budget.TraceSentAt : budget.SentAt;
        // The first error of a new family (errors that happen in the same place) also has its own budget, so that
        // variations of known errors cannot crowd it out.
        var familySentAt = hasTrace ? budget.TraceFamilySentAt : budget.FamilySentAt;
        if ((isNewFamily ? familySentAt : sentAt).Count >= AlertLimits.EventsPerHourMax)
        {
            budget.ShownName = budget.Withheld == 0 || budget.ShownName == alert.ShownName ? alert.ShownName : service;
            if (budget.Withheld++ == 0) budget.FirstWithheldAt = Now;
            budget.LastWithheldAt = Now;
            if (budget.FormerServices.Count < FormerServicesMax)
                budget.FormerServices.Add(formerNames.Except(budget.FormerServices).ToList());
            return;
        }

        sentAt.Add(Now);
        if (isNewFamily) familySentAt.Add(Now);
        if (isRepeat) AddScopeLabel(alert);
        var text = kind.Example.Split('\n', 2);
        alert.Annotations["summary"] = Describe(GetPath(alert), SecretMask.Apply(text[0]));
        alert.Annotations["details"] = $"weir errors {alert.Labels[RuleLabels.ErrorKind]}";
        alert.Example = text.ElementAtOrDefault(1) ?? "";
        alert.Node = kind.Node;
        alert.ActiveAt = kind.ReadAt;
        alert.Value = 1;
        alert.FormerServices.Add(formerNames);
        Queue(alert);
    }

    /// <summary>Queues one summary event for each service that has exceeded its hourly limit of new errors, at most
    /// once an hour.</summary>
    /// <param name="rules">The rules, by their key in <see cref="KindState.Rules"/>.</param>
    public void Summarize(IReadOnlyDictionary<string, AlertRule> rules)
    {
        foreach (var (key, budget) in _state.Budgets.ToList())
        {
            Expire(budget);
            var rule = rules.GetValueOrDefault(budget.Memory);
            var isGathered = Now - budget.LastWithheldAt >= QuietMs || Now - budget.FirstWithheldAt >= GatherMsMax;
            if (budget is { Withheld: > 0, SummaryAt: 0 } && isGathered)
            {
                if (rule is not null) Summarize(rule, budget);
                budget.Withheld = 0;
                budget.FormerServices.Clear();
                budget.SummaryAt = Now;
                memory.NoteChange(SaveUrgency.Now);
            }

            if (budget is { Withheld: 0, SummaryAt: 0, SentAt.Count: 0, TraceSentAt.Count: 0 })
                _state.Budgets.Remove(key);
        }
    }

    /// <summary>Keeps the history and the queue of events within their limits, because every snapshot contains
    /// them.</summary>
    public void Trim()
    {
        var events = memory.Snapshot.Events;
        foreach (var alert in events.Where(alert => alert.Owed.Count > 0 && memory.IsSilenced(alert, round.Now)))
        {
            alert.Owed.Clear();
            memory.NoteChange();
        }

        if (events.Count <= AlertLimits.EventHistoryMax) return;
        var names = round.Settings.Receivers.Select(receiver => receiver.Name).Concat(ListInvalidReceivers()).ToList();
        var kept = events.Where((alert, i) => i >= events.Count - AlertLimits.EventHistoryMax
            || alert.Owed.Any(names.Contains)).ToList();
        while (kept.Count > AlertLimits.EventsQueuedMax)
        {
            // Drop the older half of the events of the noisiest service in the noisiest tenant, so that they do not
            // displace those of other services.
            var largest = kept.GroupBy(alert => alert.Tenant).MaxBy(tenant => tenant.Count())!
                .GroupBy(alert => alert.Filter).MaxBy(service => service.Count())!;
            var dropped = largest.Take((largest.Count() + 1) / 2).ToHashSet(ReferenceEqualityComparer.Instance);
            kept.RemoveAll(dropped.Contains);
            memory.Snapshot.DroppedAt = round.Now;
        }

        foreach (var alert in kept.SkipLast(AlertLimits.EventExamplesMax)) alert.Example = "";
        Incidents.Retain(memory.Snapshot, events, kept, round.Now);
    }

    private static string GetPath(AlertRecord alert) => new ServiceIdentity(alert.Scope, alert.ShownName).Path;

    /// <summary>Adds the <c>scope</c> label to an event that another Compose project or namespace has had first.
    /// Without the label, an Alertmanager would merge the two events. The first event gets no such label.</summary>
    private static void AddScopeLabel(AlertRecord alert)
    {
        if (alert.Scope.Length > 0) alert.Labels.TryAdd(RuleLabels.Scope, alert.Scope);
    }

    private static string Describe(string service, string title) =>
        $"New error in {service}{(title.Length > 0 ? $": {title}" : "")}";

    private static string FormatId(string service, ulong fingerprint) =>
        ErrorKindId.Format(ErrorKindId.Of(service, fingerprint));

    private static bool IsPlain(string value) =>
        value.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_' or '.' or '/');

    /// <summary>Returns the event budget of a service. Each scope has its own, so that a flood in staging does not
    /// suppress events from production.</summary>
    private KindBudget GetBudget(string id, ReportedKind kind, string service)
    {
        var scope = kind.Key.Scope;
        var key = $"{id}\n{kind.Tenant}\n{service}{(scope.Length > 0 ? $"\n{scope}" : "")}";
        if (_state.Budgets.TryGetValue(key, out var budget)) return budget;
        return _state.Budgets[key] = new() { Memory = id, Tenant = kind.Tenant, Service = service, Scope = scope };
    }

    private void Summarize(AlertRule rule, KindBudget budget)
    {
        var shown = new ServiceIdentity(budget.Scope, budget.ShownName.Length > 0 ? budget.ShownName : budget.Service);
        var alert = Create(rule, budget.Tenant, budget.Service, shown, "overflow", "true");
        alert.Annotations["summary"] = $"{Amount.Of(budget.Withheld, "more new kind", "more new kinds")} of errors in "
            + $"{shown.Path}, beyond the {AlertLimits.EventsPerHourMax} an hour that are sent one by one";
        var tenant = budget.Tenant == StoreRoutes.DefaultTenant || !IsPlain(budget.Tenant) ? ""
            : $" --tenant {budget.Tenant}";
        alert.Annotations["details"] = $"weir errors{(IsPlain(shown.Path) ? $" {alert.Filter}" : "")}{tenant}";
        alert.ActiveAt = budget.FirstWithheldAt - _state.ClockOffsetMs;
        alert.Value = budget.Withheld;
        var isRepeat = _state.Budgets.Values.Any(other => other.SummaryAt > 0 && other.Memory == budget.Memory
            && other.Tenant == budget.Tenant && other.Service == budget.Service);
        if (isRepeat) AddScopeLabel(alert);
        alert.FormerServices.Add(budget.FormerServices);
        if (!memory.IsSilenced(alert, round.Now)) Queue(alert);
    }

    private bool IsSilenced(AlertRule rule, ReportedKind kind, string service)
    {
        var alert = Create(rule, kind, service);
        if (memory.IsSilenced(alert, round.Now)) return true;
        var details = kind.Key.Details;
        if (details is null) return false;
        return IsSilenced(alert, FormatId(service, details.Identity.Base))
            || IsSilenced(alert, FormatId(service, details.FormerKind))
            || IsInSilencedRow(alert, service, details.Identity.Wording);
    }

    /// <summary>Whether the alert would be silenced if it had the given error id. Callers pass the ids of coarser or
    /// older fingerprints of the error, because a silence for such an id covers all kinds of errors that share
    /// it.</summary>
    private bool IsSilenced(AlertRecord alert, string errorId)
    {
        var copy = alert.Clone();
        copy.Labels[RuleLabels.ErrorKind] = errorId;
        return memory.IsSilenced(copy, round.Now);
    }

    private bool IsInSilencedRow(AlertRecord alert, string service, Wording wording) =>
        memory.Snapshot.Silences.Values.Any(silence => silence.EndsAt > round.Now
            && silence.Matchers.TryGetValue(RuleLabels.ErrorKind, out var id)
            && wording.HasId(service, id, silence.KindsRevision) && IsSilenced(alert, id));

    private void Expire(KindBudget budget)
    {
        ReadOnlySpan<IList<long>> lists =
            [budget.SentAt, budget.TraceSentAt, budget.FamilySentAt, budget.TraceFamilySentAt];
        foreach (var times in lists)
            while (times.Count > 0 && Now - times[0] >= HourMs) times.RemoveAt(0);
        if (Now - budget.SummaryAt >= HourMs) budget.SummaryAt = 0;
    }

    private AlertRecord Create(AlertRule rule, ReportedKind kind, string service)
    {
        var fingerprint = kind.Key.Details?.Identity.Kind ?? kind.Key.Fingerprint ?? 0;
        var workload = kind.Key.Details?.Workload;
        var shown = new ServiceIdentity(kind.Key.Scope, string.IsNullOrEmpty(workload) ? service : workload);
        return Create(rule, kind.Tenant, service, shown, RuleLabels.ErrorKind, FormatId(service, fingerprint));
    }

    /// <param name="label">A label that, with its value, distinguishes the event from the other events of its
    /// service.</param>
    private AlertRecord Create(
        AlertRule rule, string tenant, string service, ServiceIdentity shown, string label, string value)
    {
        var alert = new AlertRecord
        {
            Key = AlertRule.Hash(rule.Id, tenant, shown.Path, value, $"{round.Now}"), Rule = rule.Id, Name = rule.Name,
            Tenant = tenant, IsEvent = true, FiredAt = round.Now, WindowMs = LookBackMs,
            Filter = $"service={(IsPlain(shown.Path) ? shown.Path : LogFilter.Quote(shown.Path))}",
            Scope = shown.Scope, ShownName = shown.Name,
        };
        AlertTracker.SetLabels(alert, new Condition("", labelled =>
        {
            foreach (var (name, template) in rule.Labels) labelled.Labels[name] = template.Text;
            labelled.Labels[RuleLabels.Service] = service;
            labelled.Labels[label] = value;
        }));
        return alert;
    }

    /// <summary>Queues an event for its receivers. A receiver with an invalid URL or type gets the event once its
    /// configuration has been corrected.</summary>
    private void Queue(AlertRecord alert)
    {
        alert.Owed.Add(round.Settings.Receivers.Where(receiver => receiver.Accepts(alert))
            .Select(receiver => receiver.Name).Union(ListInvalidReceivers()));
        memory.Snapshot.Events.Add(alert);
        memory.NoteChange(SaveUrgency.Now);
    }

    private IEnumerable<string> ListInvalidReceivers() =>
        round.Settings.InvalidReceivers.Select(fault => fault.Subject);
}
