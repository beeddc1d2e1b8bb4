using Google.Protobuf;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Counting;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>The running rules: those of the settings, plus the last valid form of rules that are now invalid or whose
/// file is missing. An edited rule keeps its id, and therefore its alerts. An unchanged counter keeps its id, and
/// therefore its counts.</summary>
internal sealed class RuleSet
{
    /// <summary>The running counters, by the id that a counter has in its expression.</summary>
    private readonly Dictionary<string, LineCounter> _resolved = [];

    /// <summary>A cache of the counter lists, by the tenants that a host is limited to.</summary>
    private readonly Dictionary<string, CounterList> _lists = [];

    private readonly HashSet<string> _kept = [];
    private long _expiresAt = long.MaxValue;

    /// <param name="stored">The stored state, which is not modified.</param>
    public RuleSet(AlertSettings settings, AlertSnapshot stored, long now)
    {
        Settings = settings;
        var fileOptions = AlertRule.Hash([settings.Options.TenantRules, .. settings.Options.RuleFiles]);
        var records = settings.Rules.ConvertAll(rule => RuleRecords.Write(rule, fileOptions));
        var ids = new string?[records.Count];
        var former = stored.Rules.ToDictionary();

        // Matches rules to their stored predecessors, from the closest match to the loosest. An invalid rule still
        // exists, so no other rule may succeed it.
        Succeed(rule => $"{JoinLabels(rule)}\n{JoinTenants(rule)}\n{rule.Text}");
        Succeed(rule => $"{JoinLabels(rule)}\n{JoinTenants(rule)}\n{rule.File}");
        foreach (var (id, record) in former.Where(one => IsInvalid(one.Value)).ToList())
        {
            Keep(id, new RuleRecord(record) { MissingSince = 0 });
            former.Remove(id);
        }

        Succeed(JoinLabels);
        Succeed(rule => $"{JoinTenants(rule)}\n{rule.File}");
        foreach (var (id, record) in former.Where(one => one.Value.FileOptions == fileOptions))
            KeepWhileMissing(id, record, now);
        for (var i = 0; i < ids.Length; i++)
        {
            var id = ids[i] ?? settings.Rules[i].Id;
            while (ids[i] is null && (stored.Rules.ContainsKey(id) || Records.ContainsKey(id))) id = AlertRule.Hash(id);
            Rules.Add(settings.Rules[i] with { Id = id });
            Records[id] = records[i];
        }

        ResolveCounters(stored);

        void Succeed(Func<RuleRecord, string> getKey)
        {
            var candidates = former.ToLookup(one => (one.Value.Name, getKey(one.Value)), one => one.Key);
            for (var i = 0; i < ids.Length; i++)
                ids[i] ??= candidates[(records[i].Name, getKey(records[i]))].FirstOrDefault(former.Remove);
        }
    }

    public AlertSettings Settings { get; }

    public List<AlertRule> Rules { get; } = [];

    /// <summary>The stored form of each rule, by rule id.</summary>
    public Dictionary<string, RuleRecord> Records { get; } = [];

    /// <summary>The counters, by the id under which they are counted and stored.</summary>
    public Dictionary<string, LineCounter> Counters { get; } = [];

    /// <summary>The fingerprint of each counter, with the same keys as <see cref="Counters"/>.</summary>
    public Dictionary<string, string> Fingerprints { get; } = [];

    public bool IsCurrent(AlertSettings settings, long now) => settings == Settings && now < _expiresAt;

    /// <summary>Whether the rule runs in its last valid form, because it is now invalid or its file is
    /// missing.</summary>
    public bool IsKept(AlertRule rule) => _kept.Contains(rule.Id);

    /// <returns>The running counter that stands in for a counter of an expression.</returns>
    public LineCounter Resolve(LineCounter counter) => _resolved[counter.Id];

    public List<LineCounter> ListCounters(AlertRule rule) => [.. rule.Expression.Counters.Select(Resolve).Distinct()];

    /// <summary>Returns the counters for a host. It omits those of other tenants, because a rule's text can name
    /// customers.</summary>
    /// <param name="tenants">The tenants that the host is limited to; empty for all.</param>
    public CounterList GetList(IReadOnlyCollection<string> tenants)
    {
        var key = string.Join('\n', tenants);
        if (_lists.TryGetValue(key, out var list)) return list;
        list = new CounterList();
        foreach (var spec in Counters.Keys.Order(StringComparer.Ordinal).Select(id => Counters[id].Spec))
        {
            var allowed = spec.Tenants.Where(tenant => tenants.Count == 0 || tenants.Contains(tenant)).ToList();
            if (spec.Tenants.Count > 0 && allowed.Count == 0) continue;
            var copy = spec.Clone();
            copy.Tenants.Clear();
            copy.Tenants.Add(allowed);
            list.Specs.Add(copy);
        }

        if (list.Specs.Count > 0) list.Digest = AlertRule.Hash(list.ToByteString().ToBase64());
        return _lists[key] = list;
    }

    public List<GroupValue> ReadGroups(AlertRule rule, CountTable counts, string tenant, long now) =>
        rule.Expression.ReadGroups(counter => counts.Find(new CountPartition(Resolve(counter).Id, "", tenant)), now);

    private static string JoinLabels(RuleRecord rule) =>
        string.Join('\n', rule.Labels.Select(label => $"{label.Key}={label.Value}").Order(StringComparer.Ordinal));

    private static string JoinTenants(RuleRecord rule) => string.Join(',', rule.Tenants);

    private bool IsMissing(RuleRecord rule) => rule.File.Length > 0 && !Settings.Files.Contains(rule.File);

    private bool IsInvalid(RuleRecord rule) => !IsMissing(rule)
        && (Settings.InvalidRules.Contains((rule.File, rule.Name)) || Settings.InvalidRules.Contains((rule.File, "")));

    private void KeepWhileMissing(string id, RuleRecord record, long now)
    {
        var since = record.MissingSince > 0 ? record.MissingSince : now;
        if (!IsMissing(record) || now - since >= AlertLimits.MissingFileMsMax) return;
        _expiresAt = Math.Min(_expiresAt, since + AlertLimits.MissingFileMsMax);
        Keep(id, new RuleRecord(record) { MissingSince = since });
    }

    private void Keep(string id, RuleRecord record)
    {
        if (_kept.Count >= AlertLimits.RulesMax || RuleRecords.Read(id, record) is not { } rule) return;
        Rules.Add(rule);
        Records[id] = record;
        _kept.Add(id);
    }

    private void ResolveCounters(AlertSnapshot stored)
    {
        var known = new Dictionary<string, string>();
        foreach (var (id, record) in stored.Counters) known.TryAdd(record.Fingerprint, id);
        var uses =
            from rule in Rules
            from counter in rule.Expression.Counters
            let fingerprint = rule.Expression.GetFingerprint(counter)
            select (Id: ChooseId(counter.Id, fingerprint), Counter: counter, Fingerprint: fingerprint, rule.Expression);
        foreach (var same in uses.GroupBy(use => use.Id))
        {
            var first = same.First();
            var spec = new CounterSpec(first.Counter.Spec)
            {
                Id = same.Key, NamesStreams = same.Any(use => use.Expression.DetectsAbsence),
            };
            Counters[same.Key] = first.Counter.With(spec);
            Fingerprints[same.Key] = first.Fingerprint;
            foreach (var use in same) _resolved[use.Counter.Id] = Counters[same.Key];
        }

        // Keep the counter's own id if it is stored. Otherwise, reuse the id of a counter with the same fingerprint.
        string ChooseId(string own, string fingerprint) =>
            stored.Counters.ContainsKey(own) || known.TryAdd(fingerprint, own) ? own : known[fingerprint];
    }
}
