using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>A kind of error, or a service, that a node has reported.</summary>
/// <param name="Counter">The id of the counter that found the error or service.</param>
/// <param name="Example">The error's title and example lines, as <see cref="KindExample"/> writes them.</param>
/// <param name="ReadAt">When the line was read, by the evaluator's clock.</param>
/// <param name="UpgradedAt">When the node was upgraded to a release that fingerprints errors differently; 0 if it was
/// not.</param>
internal sealed record ReportedKind(
    string Counter, string Tenant, KindKey Key, string Example, string Node, long ReadAt, long UpgradedAt = 0);

/// <summary>Evaluates the <c>new</c> rules: it decides which reported kinds are new, and remembers them. It lives for
/// one term of the evaluator.</summary>
/// <remarks>Its timestamps include <see cref="KindState.ClockOffsetMs"/>.</remarks>
internal sealed class NewErrors(AlertMemory memory)
{
    /// <summary>When the snapshot holds this many changes to the known kinds, about 14 KiB, all known kinds are stored
    /// and the changes are cleared.</summary>
    private const int RecentMax = 1000;

    /// <summary>During a flood of new kinds, all known kinds are stored at most this often, unless the pending changes
    /// reach a tenth of <see cref="AlertLimits.KindsMax"/>.</summary>
    private const long StoreGapMs = 60_000;

    /// <summary>A known kind or service that is seen again updates the state at most this often.</summary>
    private const long KindRefreshMs = TimeSpan.MillisecondsPerHour, ServiceRefreshMs = TimeSpan.MillisecondsPerDay;

    /// <summary>How much a service's record counts towards <see cref="RecentMax"/>, to account for the names in
    /// it.</summary>
    private const int ServiceWeight = 5;

    /// <summary>After an upgrade, new fingerprints of known errors are learned silently for this long: a day, plus an
    /// hour for a late daily job.</summary>
    private const long UpgradeMs = 25 * TimeSpan.MillisecondsPerHour;

    private const int FamiliesMax = 10_000;

    private readonly DataWords _data = new();

    /// <summary>The error families (errors that happen in the same place) seen in the current day, each hashed with its
    /// service. The stored kinds of errors are not enough for this, because they contain a family's hash only if it
    /// equals an error's base fingerprint.</summary>
    private readonly HashSet<ulong> _families = [];

    private readonly List<ReportedKind> _reported = [];
    private readonly Dictionary<KnownErrorsKey, ServiceKinds> _recent = [];

    /// <summary>The <c>new</c> rules, by their key in <see cref="KindState.Rules"/>.</summary>
    private readonly Dictionary<string, AlertRule> _rules = [];

    private RuleSet? _ruleSet;
    private long _dataSince;

    private KindState State => memory.Snapshot.Kinds ??= new KindState();

    /// <returns>When the rule's learning hour ends; null if it has ended.</returns>
    public static long? FindLearningEnd(KindState? state, string rule, long now)
    {
        var record = state?.Rules.Values.FirstOrDefault(one => one.Rule == rule);
        var end = (record is null ? now : record.Since - state!.ClockOffsetMs) + AlertLimits.LearningMs;
        return end > now ? end : null;
    }

    public void Add(ReportedKind kind) => _reported.Add(kind);

    public void Evaluate(EvaluationRound round)
    {
        if (round.Rules != _ruleSet) Assign(round);
        if (memory.Snapshot.Kinds is not { } state) return;
        var now = round.Now + state.ClockOffsetMs;
        var events = new ErrorEvents(memory, round);
        if (_reported.Count > 0)
        {
            var byCounter = _rules.ToLookup(one => round.Rules.ListCounters(one.Value)[0].Id);
            NoteWordings(now);
            // Sorted by time, because the report of a host that was cut off can span the end of a service's learning
            // hour.
            foreach (var kind in _reported.OrderBy(kind => kind.ReadAt).Select(MaskData))
            {
                foreach (var (id, rule) in byCounter[kind.Counter])
                {
                    var isNewFamily = NoteFamily(id, kind);
                    var isRepeat = IsKnownInAnyScope(id, kind);
                    if (Learn(id, kind)) events.Announce(id, rule, kind, isNewFamily, isRepeat);
                }
            }

            _reported.Clear();
            _reported.TrimExcess();
        }

        Compact(now);
        events.Summarize(_rules);
        events.Trim();
    }

    /// <summary>Assigns each rule its memory of kinds. A rule that was renamed, or removed for a while, gets its former
    /// memory back.</summary>
    private void Assign(EvaluationRound round)
    {
        _ruleSet = round.Rules;
        _rules.Clear();
        var rules = round.Rules.Rules.FindAll(rule => rule.IsNew);
        if (rules.Count == 0 && memory.Snapshot.Kinds is null) return;
        var before = State.Rules.Clone();
        var now = round.Now + State.ClockOffsetMs;
        Succeed((rule, record) => record.Rule == rule.Id);
        Succeed((rule, record) => record.Name == rule.Name);
        Succeed((rule, record) => record.Filter == rule.Expression.SearchFilter);
        foreach (var rule in rules)
        {
            var id = AlertRule.Hash(rule.Id, $"{now}");
            State.Rules[id] = new KindRule { Since = now };
            _rules[id] = rule;
        }

        foreach (var (id, record) in State.Rules)
        {
            var rule = _rules.GetValueOrDefault(id);
            record.Rule = rule?.Id ?? "";
            if (record.DetailsSince == 0) record.DetailsSince = now;
            record.Name = rule?.Name ?? record.Name;
            record.Filter = rule?.Expression.SearchFilter ?? record.Filter;
            record.RemovedAt = rule is not null ? 0 : record.RemovedAt > 0 ? record.RemovedAt : now;
        }

        var dropped = State.Rules.Where(one => one.Value.RemovedAt > 0).OrderByDescending(one => one.Value.RemovedAt)
            .Where((one, i) => i >= AlertLimits.RemovedRulesMax || now - one.Value.RemovedAt > AlertLimits.KindMemoryMs)
            .ToList();
        foreach (var (id, _) in dropped) State.Rules.Remove(id);
        memory.Kinds.Keep(State.Rules.Keys);
        if (!before.Equals(State.Rules)) memory.NoteChange(SaveUrgency.Now);

        void Succeed(Func<AlertRule, KindRule, bool> isSame) => rules.RemoveAll(rule =>
            State.Rules.Any(one => isSame(rule, one.Value) && _rules.TryAdd(one.Key, rule)));
    }

    /// <summary>Passes the wordings of all pending errors to <see cref="DataWords"/> before any error is judged, so
    /// that a burst of errors that differ only in a name is one kind from the start.</summary>
    private void NoteWordings(long now)
    {
        if (now - _dataSince >= TimeSpan.MillisecondsPerDay)
        {
            _data.Clear();
            _families.Clear();
            _dataSince = now;
        }

        foreach (var kind in _reported)
        {
            if (kind.Key.Details is { } details)
                _data.Add(DataWords.GetScope(kind.Tenant, kind.Key.Service), details.Identity.Wording);
        }
    }

    private ReportedKind MaskData(ReportedKind kind)
    {
        if (kind.Key.Details is not { Identity: var identity }) return kind;
        identity.Wording = _data.Find(DataWords.GetScope(kind.Tenant, kind.Key.Service), identity.Wording);
        var details = new KindDetails(identity)
        {
            FormerKind = kind.Key.Details.FormerKind, RenamedService = kind.Key.Details.RenamedService,
            FormerWorkload = kind.Key.Details.FormerWorkload, Workload = kind.Key.Details.Workload,
        };
        return kind with { Key = kind.Key with { Details = details } };
    }

    /// <returns>Whether the error is the first known one of its family, the errors that happen in the same
    /// place.</returns>
    private bool NoteFamily(string id, ReportedKind kind)
    {
        if (kind.Key.Details is not { Identity.Family: var family }) return true;
        if (_families.Count >= FamiliesMax) _families.Clear();
        var key = new KnownErrorsKey(id, kind.Tenant, kind.Key.Service, kind.Key.Version, kind.Key.Scope);
        if (IsKnown(key, family, kind.ReadAt + State.ClockOffsetMs)) return false;
        var scope = StableHash.Combine(DataWords.GetScope(key.Tenant, key.Service), (ulong)key.Version);
        return _families.Add(ErrorKindId.Of($"{id}\n{key.Scope}", StableHash.Combine(scope, family)));
    }

    private bool IsKnownInAnyScope(string id, ReportedKind kind)
    {
        if (kind.Key.Details is null) return false;
        var identity = kind.Key.Details.Identity;
        var key = new KnownErrorsKey(id, kind.Tenant, kind.Key.Service, kind.Key.Version);
        if (identity.Kind != identity.Base) key = key.ToDetails();
        return IsKnown(key, identity.Kind, kind.ReadAt + State.ClockOffsetMs);
    }

    /// <returns>Whether it is a new kind that was read after the first hour of its rule and service.</returns>
    private bool Learn(string id, ReportedKind kind)
    {
        var key = new KnownErrorsKey(id, kind.Tenant, kind.Key.Service, kind.Key.Version, kind.Key.Scope);
        var readAt = kind.ReadAt + State.ClockOffsetMs;
        if (key.Scope.Length > 0) NoteService(key, readAt, readAt);
        var service = NoteService(key.ToAllScopes(), readAt, readAt);
        if (kind.Key.Fingerprint is not { } former) return false;
        var rule = State.Rules[id];
        var hasLearned = readAt >= Math.Max(rule.Since, service.Since) + AlertLimits.LearningMs;
        if (kind.Key.Details is not { Identity: var identity })
            return Remember(key, former, readAt) && hasLearned;

        var isUpgrading = kind.ReadAt - kind.UpgradedAt < UpgradeMs
            || (rule.DetailsSince != rule.Since && readAt - rule.DetailsSince < UpgradeMs);
        var wasKnown = former == 0 || IsKnown(key, former, readAt) || IsKnown(key, identity.Base, readAt)
            || IsKnown(key, kind.Key.Details.FormerKind, readAt);
        var isNew = identity.Kind == identity.Base
            ? Remember(key, identity.Base, readAt)
            : RememberDetails(key.ToDetails(), service.Since, identity.Wording, readAt);
        // Also remembers the former fingerprint, under which stored records can know the error.
        if (former != 0) Remember(key, former, readAt);
        return isNew && hasLearned && !(isUpgrading && wasKnown);
    }

    /// <returns>True if neither this kind nor a kind that differs from it only in variable data is known.</returns>
    private bool RememberDetails(KnownErrorsKey key, long since, Wording wording, long readAt)
    {
        NoteService(key.ToAllScopes(), since, readAt);
        if (wording.PathKind != 0 && IsKnown(key, wording.PathKind, readAt))
            return Remember(key, wording.PathKind, readAt);
        foreach (var mask in wording.Masks)
        {
            if ((wording.Mask & ~mask) == 0 && IsKnown(key, wording.Hash(mask), readAt))
                return Remember(key, wording.Hash(mask), readAt);
        }

        // If some words of the message are masked as variable data, the kind is not new when its unmasked form is
        // known, because that form may already have been announced.
        var hasKnownKind = (wording.Mask != 0 || wording.IsPathData) && IsKnown(key, wording.Hash(0), readAt);
        return Remember(key, wording.Fingerprint, readAt) && !hasKnownKind;
    }

    private KnownErrors NoteService(KnownErrorsKey key, long since, long readAt)
    {
        var service = Find(key);
        var refreshMs = service?.SeenAt - service?.Since < AlertLimits.LearningMs ? KindRefreshMs : ServiceRefreshMs;
        if (service is not null && since >= service.Since && readAt - service.SeenAt < refreshMs) return service;
        memory.NoteChange(service is null ? SaveUrgency.Now : SaveUrgency.Soon);
        service = memory.Kinds.AddService(key, since, readAt);
        GetRecent(key, service);
        return service;
    }

    /// <summary>Whether the kind is known in the key's scope (project or namespace), because it has occurred there or
    /// the scope has inherited it.</summary>
    private bool IsKnown(KnownErrorsKey key, ulong fingerprint, long readAt) => IsInherited(key, fingerprint, readAt)
        || (key.Scope.Length > 0 && Find(key.ToOwnScope())?.Knows(fingerprint, readAt) == true);

    /// <summary>Whether the service had this kind of error before the key's scope (Compose project or namespace)
    /// appeared. For a key without a scope, it is enough that the service has had the kind.</summary>
    private bool IsInherited(KnownErrorsKey key, ulong fingerprint, long readAt)
    {
        var service = Find(key.ToAllScopes());
        if (service is null || !service.Knows(fingerprint, readAt)) return false;
        return key.Scope.Length == 0 || service.Kinds[fingerprint].FirstAt < (Find(key.ToOwnScope())?.Since ?? readAt);
    }

    private KnownErrors? Find(KnownErrorsKey key) => memory.Kinds.Find(key);

    /// <returns>Whether the fingerprint is new for the service in the key's Compose project or namespace.</returns>
    private bool Remember(KnownErrorsKey key, ulong fingerprint, long readAt)
    {
        var isNew = !IsKnown(key, fingerprint, readAt);
        var hasScope = key.Scope.Length > 0;
        if (hasScope && !IsInherited(key, fingerprint, readAt))
            Store(key.ToOwnScope(), fingerprint, new KnownKind(readAt, FirstAt: 0));
        // An error that was reported without a scope must not be new when it is reported with one.
        Store(key.ToAllScopes(), fingerprint, new KnownKind(readAt, FirstAt: hasScope ? readAt : 0));
        return isNew;
    }

    private void Store(KnownErrorsKey key, ulong fingerprint, KnownKind kind)
    {
        var service = Find(key) ?? NoteService(key, kind.SeenAt, kind.SeenAt);
        var before = service.Kinds.GetValueOrDefault(fingerprint);
        var isKnown = service.Knows(fingerprint, kind.SeenAt) && before.FirstAt <= kind.FirstAt;
        if (isKnown && kind.SeenAt - before.SeenAt < KindRefreshMs) return;
        // The node reports a kind only once, so the kind has to be saved before the report is confirmed.
        memory.NoteChange(isKnown ? SaveUrgency.Soon : SaveUrgency.Now);
        // Get the service's record again, because enforcing the limit on scopes can evict and recreate it.
        service = memory.Kinds.AddService(key, kind.SeenAt, service.SeenAt);
        memory.Kinds.AddKind(service, fingerprint, kind);
        var recent = GetRecent(key, service);
        recent.Fingerprints.Add(fingerprint);
        recent.Times.Add(kind.SeenAt);
        recent.FirstTimes.Add(service.Kinds[fingerprint].FirstAt);
    }

    private ServiceKinds GetRecent(KnownErrorsKey key, KnownErrors service)
    {
        if (!_recent.TryGetValue(key, out var record))
            State.Recent.Add(_recent[key] = record = KindMemory.CreateRecord(key, service));
        record.Since = service.Since;
        record.SeenAt = service.SeenAt;
        return record;
    }

    /// <summary>Moves the recent changes to the known kinds out of the snapshot once there are many, because the
    /// snapshot is written and replicated every few seconds.</summary>
    private void Compact(long now)
    {
        var changes = State.Recent.Sum(record => ServiceWeight + record.Fingerprints.Count);
        var isDue = changes >= AlertLimits.KindsMax / 10
            || (changes >= RecentMax && Math.Abs(now - memory.Kinds.Generation) >= StoreGapMs);
        if (!isDue) return;
        State.Recent.Clear();
        _recent.Clear();
        memory.Kinds.Keep(State.Rules.Keys);
        memory.Kinds.Expire(now);
        memory.Kinds.Generation = Math.Max(now, memory.Kinds.Generation + 1);
        memory.Kinds.IsUnsaved = true;
        memory.NoteChange(SaveUrgency.Now);
    }
}
