using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Identifies a service among the known kinds of errors of one <c>new</c> rule. Error fingerprints of
/// different versions cannot be compared, so each version is learned separately.</summary>
/// <param name="Memory">The key of the rule's <see cref="KindRule"/>.</param>
/// <param name="Scope">A Compose project or namespace; "" for the record that covers all of them.</param>
internal readonly record struct KnownErrorsKey(
    string Memory, string Tenant, string Service, int Version, string Scope = "")
{
    /// <summary>Whether the record holds the kinds of errors whose fingerprint differs from their coarser base
    /// fingerprint (<c>ErrorIdentity.Base</c>). They are stored separately, under the negated version.</summary>
    public bool IsOfDetails => Version < 0;

    public KnownErrorsKey ToDetails() => this with { Version = -Version };

    public KnownErrorsKey ToAllScopes() => this with { Scope = "" };

    /// <summary>Returns the key of the service's record for one Compose project or namespace. That record holds all its
    /// kinds of errors together, so its version is never negated as for <see cref="IsOfDetails"/>.</summary>
    public KnownErrorsKey ToOwnScope() => this with { Version = Math.Abs(Version) };

    public static KnownErrorsKey Of(ServiceKinds record) =>
        new(record.Memory, record.Tenant, record.Service, record.Version, record.Scope);
}

/// <param name="FirstAt">When the kind of error first occurred in any scope (Compose project or namespace). The kind
/// counts as known in every scope that appears after this time, so 0 makes it known in all scopes.</param>
internal readonly record struct KnownKind(long SeenAt, long FirstAt)
{
    /// <summary>Combines two records of a kind. A kind that returns after it has expired gets a new
    /// <c>FirstAt</c>.</summary>
    public KnownKind Merge(KnownKind other)
    {
        if (Math.Abs(SeenAt - other.SeenAt) > AlertLimits.KindMemoryMs) return SeenAt > other.SeenAt ? this : other;
        return new KnownKind(Math.Max(SeenAt, other.SeenAt), Math.Min(FirstAt, other.FirstAt));
    }
}

/// <summary>The kinds of errors that a <c>new</c> rule has seen in one service.</summary>
internal sealed class KnownErrors
{
    public bool IsOfScope { get; init; }

    /// <summary>When the service's first line was read.</summary>
    public long Since { get; set; } = long.MaxValue;

    public long SeenAt { get; set; }

    /// <summary>The known kinds of errors, by fingerprint.</summary>
    public Dictionary<ulong, KnownKind> Kinds { get; } = [];

    public bool Knows(ulong fingerprint, long now) =>
        Kinds.TryGetValue(fingerprint, out var kind) && now - kind.SeenAt <= AlertLimits.KindMemoryMs;
}

/// <summary>The kinds of errors that <c>new</c> rules have seen. Copies are merged by union, so their order does not
/// matter. The set is too large for every snapshot, so snapshots carry only the changes since the set was last
/// stored.</summary>
internal sealed class KindMemory
{
    /// <summary>The version of <see cref="StoredKinds"/>.</summary>
    public const int Format = 1;

    /// <summary>The divisor for evictions. At a limit, the known kinds of errors or services are evicted in bulk, so
    /// that sorting is rare: one twentieth of <see cref="AlertLimits.KindsEachMax"/> kinds, or one twentieth of the
    /// largest tenant's services.</summary>
    private const int EvictedPart = 20;

    private readonly Dictionary<KnownErrorsKey, KnownErrors> _services = [];
    private readonly Dictionary<KnownErrorsKey, KnownErrors> _scopes = [];
    private int _kinds;
    private int _scopeKinds;

    public IReadOnlyDictionary<KnownErrorsKey, KnownErrors> Services => _services;

    /// <summary>When an evaluator last moved the changes from its snapshot into this memory; 0 if that never
    /// happened.</summary>
    public long Generation { get; set; }

    public bool IsUnsaved { get; set; }

    public static ServiceKinds CreateRecord(KnownErrorsKey key, KnownErrors service) => new()
    {
        Memory = key.Memory, Tenant = key.Tenant, Service = key.Service, Version = key.Version, Scope = key.Scope,
        Since = service.Since, SeenAt = service.SeenAt,
    };

    public KnownErrors? Find(KnownErrorsKey key) => GetTable(key).GetValueOrDefault(key);

    public KnownErrors AddService(KnownErrorsKey key, long since, long seenAt)
    {
        var isOfScope = key.Scope.Length > 0;
        while (isOfScope && _scopeKinds >= AlertLimits.ScopeKindsMax) EvictServices(_scopes);
        var table = GetTable(key);
        if (!table.TryGetValue(key, out var service))
        {
            if (table.Count >= (isOfScope ? AlertLimits.ScopesMax : AlertLimits.ServicesMax)) EvictServices(table);
            table[key] = service = new KnownErrors { IsOfScope = isOfScope };
        }

        service.Since = Math.Min(service.Since, since);
        service.SeenAt = Math.Max(service.SeenAt, seenAt);
        return service;
    }

    public void AddKind(KnownErrors service, ulong fingerprint, KnownKind kind)
    {
        if (!service.Kinds.TryGetValue(fingerprint, out var before))
        {
            if (service.Kinds.Count >= AlertLimits.KindsEachMax) EvictKinds(service);
            while (!service.IsOfScope && _kinds >= AlertLimits.KindsMax) EvictKinds(FindLargest());
            CountKinds(service, 1);
            before = kind;
        }

        service.Kinds[fingerprint] = before.Merge(kind);
    }

    public void Merge(IEnumerable<ServiceKinds> records)
    {
        foreach (var record in records)
        {
            var service = AddService(KnownErrorsKey.Of(record), record.Since, record.SeenAt);
            for (var i = 0; i < Math.Min(record.Fingerprints.Count, record.Times.Count); i++)
            {
                var kind = new KnownKind(record.Times[i], record.FirstTimes.ElementAtOrDefault(i));
                AddKind(service, record.Fingerprints[i], kind);
            }
        }
    }

    /// <summary>Removes expired kinds. The service's record stays; otherwise its first error after a month would be
    /// learned without a notification.</summary>
    public void Expire(long now)
    {
        foreach (var service in _services.Values.Concat(_scopes.Values))
        {
            foreach (var fingerprint in service.Kinds.Keys)
                if (!service.Knows(fingerprint, now) && service.Kinds.Remove(fingerprint)) CountKinds(service, -1);
        }
    }

    /// <summary>Removes the services of all rules except the given ones.</summary>
    public void Keep(ICollection<string> memories)
    {
        var keys = _services.Keys.Concat(_scopes.Keys);
        foreach (var key in keys.Where(key => !memories.Contains(key.Memory)).ToList()) Remove(key);
    }

    public StoredKinds Write()
    {
        var stored = new StoredKinds { Format = Format, Generation = Generation };
        foreach (var (key, service) in _services.Concat(_scopes))
        {
            var record = CreateRecord(key, service);
            record.Fingerprints.Add(service.Kinds.Keys);
            record.Times.Add(service.Kinds.Values.Select(kind => kind.SeenAt));
            record.FirstTimes.Add(service.Kinds.Values.Select(kind => kind.FirstAt));
            stored.Services.Add(record);
        }

        return stored;
    }

    private Dictionary<KnownErrorsKey, KnownErrors> GetTable(KnownErrorsKey key) =>
        key.Scope.Length > 0 ? _scopes : _services;

    private void CountKinds(KnownErrors service, int added)
    {
        if (service.IsOfScope) _scopeKinds += added;
        else _kinds += added;
    }

    private KnownErrors FindLargest() => _services.GroupBy(one => one.Key.Tenant, one => one.Value)
        .MaxBy(tenant => tenant.Sum(service => service.Kinds.Count))!.MaxBy(service => service.Kinds.Count)!;

    private void EvictKinds(KnownErrors service)
    {
        var oldest = service.Kinds.OrderBy(kind => kind.Value.SeenAt)
            .Take(AlertLimits.KindsEachMax / EvictedPart).ToList();
        foreach (var (fingerprint, _) in oldest) service.Kinds.Remove(fingerprint);
        service.Kinds.TrimExcess();
        CountKinds(service, -oldest.Count);
    }

    /// <summary>Evicts services of the largest tenant. Short-lived names, such as those of one-off containers, are
    /// evicted before services that have logged for more than an hour.</summary>
    private void EvictServices(Dictionary<KnownErrorsKey, KnownErrors> table)
    {
        var largest = table.GroupBy(one => one.Key.Tenant).MaxBy(tenant => tenant.Count())!.ToList();
        var evicted = largest.OrderBy(one => one.Value.SeenAt - one.Value.Since >= AlertLimits.LearningMs)
            .ThenBy(one => one.Value.SeenAt).Take(largest.Count / EvictedPart + 1);
        foreach (var (key, _) in evicted) Remove(key);
    }

    private void Remove(KnownErrorsKey key)
    {
        if (GetTable(key).Remove(key, out var service)) CountKinds(service, -service.Kinds.Count);
    }
}
