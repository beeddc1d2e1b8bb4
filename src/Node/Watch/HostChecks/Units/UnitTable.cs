using Google.Protobuf.Collections;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>The units that a node knows, with their stored records and their latest status. It does no I/O, and is not
/// thread-safe. Times are milliseconds since the epoch.</summary>
internal sealed class UnitTable(SystemdRecord record)
{
    public const int UnitsMax = 4096;

    /// <summary>The longest expected time from the node's start to its first listing of the units, on a busy host. A
    /// failure that is older at the first listing raises no alert, even if it came after
    /// <see cref="NodeStartedAt"/>.</summary>
    private const long FirstListMsMax = 2 * TimeSpan.MillisecondsPerMinute;

    private readonly Dictionary<string, UnitFacts> _statuses = [];
    private readonly Dictionary<string, UnitSetup> _setups = [];

    /// <summary>When the node started. A unit that fails between then and the first listing of units raises an alert,
    /// while earlier failures are only shown.</summary>
    public long NodeStartedAt { get; init; }

    public SystemdRecord Record => record;

    /// <summary>Whether a unit was omitted since the last list, because the limit was reached.</summary>
    public bool IsIncomplete { get; private set; }

    private IEnumerable<KeyValuePair<string, UnitRecord>> Units => record.Units.Concat(record.Mounts);

    public IEnumerable<UnitConditions> Judge(long now) => Units.Select(unit =>
        new UnitConditions(unit.Key, unit.Value, FindStatus(unit.Key), _setups.GetValueOrDefault(unit.Key), now));

    public List<InstancePart> Describe(long now)
    {
        var units = Judge(now).Select(unit => unit.Describe()).ToList();
        new UnitParts(units, _statuses, _setups).AddToWholes();
        return units;
    }

    /// <returns>The units that were last seen starting, running or in trouble. They must be read even if systemd has
    /// unloaded them, and no longer lists them.</returns>
    public List<string> ListExpected() => [.. Units.Where(unit => !IsIdle(unit.Value)).Select(unit => unit.Key)];

    /// <returns>The units whose setup must be read to apply these signals. A signal that repeats a unit's known status
    /// is skipped, because a reload of systemd sends one for each unit.</returns>
    public List<string> ListAffected(List<UnitSignal> signals) =>
    [
        .. signals.SelectMany(signal => signal switch
        {
            UnitSignal.Changed changed => IsNews(changed) ? [changed.Unit] : [],
            UnitSignal.JobEnded ended => IsIgnoredMount(ended.Unit) ? [] : [ended.Unit],
            UnitSignal.TriggerChanged trigger => trigger.Services,
            UnitSignal.Reconfigured { IsReload: true } reload => Units
                .Where(unit => unit.Value.HasTimer || !IsIdle(unit.Value)).Select(unit => unit.Key)
                .Concat(reload.Unloadable),
            _ => ListTroubled(),
        }).Distinct(),
    ];

    /// <param name="units">All loaded and all expected units.</param>
    public void ApplyList(List<UnitSnapshot> units, string bootId, long bootedAt, long now)
    {
        var isFirst = record.BootId.Length == 0;
        if (record.BootId != bootId) NoteBoot(Math.Min(bootedAt, now));
        record.BootId = bootId;
        record.HasLeftEarly = false;
        IsIncomplete = false;
        foreach (var listed in units)
        {
            Observe(listed.Name, listed.Status, listed.Setup, now)?.ApplyListed(listed);
            var unit = FindRecord(listed.Name);
            if (unit is null || record.KnowsAbsences) continue;
            unit.Absence?.IsInherited = true;
            unit.LoadFailure?.IsInherited = true;
            if (isFirst || listed.Setup.IsMount)
                Inherit(unit, listed.Status, before: Math.Max(NodeStartedAt, now - FirstListMsMax));
        }

        record.KnowsAbsences = true;
    }

    /// <param name="setups">The setups of the units that <see cref="ListAffected"/> returned.</param>
    public void Apply(UnitSignal signal, Dictionary<string, UnitSetup> setups, long now)
    {
        switch (signal)
        {
            case UnitSignal.Changed changed when setups.TryGetValue(changed.Unit, out var setup):
                Observe(changed.Unit, changed.Status.CompleteRun(setup.Run), setup, now)?.ApplyChange();
                break;
            case UnitSignal.JobEnded ended when setups.TryGetValue(ended.Unit, out var setup):
                // Clear the job here, because systemd signals no change for a unit that it has just loaded, or is about
                // to unload.
                var status = GetStatus(ended.Unit) with { HasJob = false };
                var rules = Observe(ended.Unit, status, setup, now);
                rules?.ApplyJobEnd(ended.Result);
                rules?.ApplyChange();
                break;
            case UnitSignal.Reconfigured or UnitSignal.TriggerChanged:
                foreach (var name in ListAffected([signal]).Where(setups.ContainsKey))
                    Observe(name, GetStatus(name), setups[name], now)?.ApplyChange();
                break;
        }
    }

    private static bool IsTroubled(UnitRecord unit) =>
        unit.Failure is not null || unit.IsInCrashLoop || unit.MissingSince > 0 || unit.TriggerFailure is not null
        || unit.Absence is not null || unit.LoadFailure is not null;

    private static bool IsIdle(UnitRecord unit) =>
        unit.Phase is UnitPhase.Stopped or UnitPhase.Finished && !IsTroubled(unit);

    private static void Inherit(UnitRecord unit, UnitFacts status, long before)
    {
        unit.TriggerFailure?.IsInherited = unit.TriggerFailure.Since < before;
        if (status.ChangedAt >= before) return;
        unit.Failure?.IsInherited = true;
        unit.RestartWait?.IsInherited = true;
        if (unit.RestartWait is not null) unit.Shortfall?.IsInherited = true;
    }

    private bool IsNews(UnitSignal.Changed changed)
    {
        if (IsIgnoredMount(changed.Unit)) return changed.Status.State == UnitState.Failed;
        var known = FindStatus(changed.Unit);
        return known is null || changed.Status.CompleteRun(known.Run) != known;
    }

    /// <summary>Whether the unit is an unwatched mount. Each container adds mounts, so a mount is watched only from its
    /// first failure.</summary>
    private bool IsIgnoredMount(string name) => LoadedUnit.IsMount(name) && FindRecord(name) is null;

    private MapField<string, UnitRecord> GetMap(string name) => LoadedUnit.IsMount(name) ? record.Mounts : record.Units;

    private UnitRecord? FindRecord(string name) => GetMap(name).GetValueOrDefault(name);

    private UnitFacts? FindStatus(string name) => _statuses.GetValueOrDefault(name);

    private UnitFacts GetStatus(string name) => FindStatus(name) ?? new UnitFacts(UnitState.Inactive);

    private List<string> ListTroubled() => [.. Units.Where(unit => IsTroubled(unit.Value)).Select(unit => unit.Key)];

    private void NoteBoot(long bootedAt)
    {
        RemoveIdle();
        foreach (var (_, unit) in Units)
        {
            // Mark each unit that ran before the boot as missing. UnitRules keeps the mark only while the unit is
            // inactive and disabled, and nothing can activate it.
            if (unit.Phase == UnitPhase.Active && !unit.HasTimer && !record.HasLeftEarly) unit.MissingSince = bootedAt;
            if (unit.Absence?.Kind == UnitAbsenceKind.Ended) unit.Absence = null;
            if (unit.Absence is not null) unit.MissingSince = bootedAt;
            unit.Phase = UnitPhase.Stopped;
            unit.HasTimer = false;
            unit.HasExited = false;
            unit.HasLostDependency = false;
            unit.HasRunWithLoadError = false;
            unit.Shortfall = null;
            if (record.HasLeftEarly) unit.RestartWait = null;
            unit.Failure?.IsOfEarlierBoot = true;
        }
    }

    /// <returns>Null if the unit is not watched.</returns>
    private UnitRules? Observe(string name, UnitFacts status, UnitSetup setup, long now)
    {
        if (setup.IsTransient || (setup.IsRemoved && status.IsDown))
        {
            Remove(name);
            return null;
        }

        var units = GetMap(name);
        if (!units.TryGetValue(name, out var unit))
        {
            // Do not begin to watch a removed unit. It may be a transient unit that has already ended.
            if (setup.IsRemoved) return null;
            if (units.Count >= UnitsMax) RemoveIdle();
            if (units.Count >= UnitsMax)
            {
                IsIncomplete = true;
                return null;
            }

            unit = new UnitRecord();
            units[name] = unit;
        }

        _statuses[name] = status;
        _setups[name] = setup;
        return new UnitRules(unit, status, setup, now);
    }

    private void RemoveIdle()
    {
        foreach (var (name, _) in Units.Where(unit => IsIdle(unit.Value)).ToList()) Remove(name);
    }

    private void Remove(string name)
    {
        GetMap(name).Remove(name);
        _statuses.Remove(name);
        _setups.Remove(name);
    }
}
