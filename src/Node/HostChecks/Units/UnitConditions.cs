using System.Globalization;
using Weir.Node.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.HostChecks.Units;

/// <summary>Describes one unit in the terms of the service model. It is pure.</summary>
/// <param name="status">Null if systemd has not reported it since the start.</param>
/// <param name="now">Milliseconds since the epoch.</param>
internal readonly struct UnitConditions(string name, UnitRecord unit, UnitFacts? status, long now)
{
    /// <summary>A script or an operator may start a unit this long after the boot.</summary>
    private const long ReturnMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>How long a crash fails a check after the automatic restart, as for containers.</summary>
    private const long RecentMsMax = TimeSpan.MillisecondsPerMinute;

    private long LastAt => Math.Max(unit.Failure?.LastAt ?? 0, unit.Crashes.LastOrDefault());

    /// <summary>A loop that systemd has given up is no recovery, so it lasts as long as the failure.</summary>
    private bool IsInCrashLoop =>
        unit.IsInCrashLoop && (IsDown || Math.Abs(now - LastAt) < UnitRules.CrashWindowMs);

    private bool IsDown => unit.Failure is not null || unit.Phase == UnitPhase.Restarting;

    private string ExitCode => unit.ExitCode == 0 ? "" : unit.ExitCode.ToString(CultureInfo.InvariantCulture);

    private string Result => unit.Failure?.IsOfEarlierBoot == true ? UnitRemedy.EarlierBoot : unit.Result;

    private string Cause => unit.Result switch
    {
        UnitRules.Dependency => "a dependency has failed",
        "exit-code" when unit.ExitCode > 0 => $"result exit-code, status {unit.ExitCode}",
        "signal" or "core-dump" when unit.ExitCode > UnitFacts.SignalBase =>
            $"result {unit.Result}, signal {unit.ExitCode - UnitFacts.SignalBase}",
        _ => $"result {unit.Result}",
    };

    private string State => status?.State switch
    {
        UnitState.Running => "running",
        UnitState.Exited => "active",
        UnitState.Activating => "starting",
        UnitState.Deactivating => "stopping",
        UnitState.AutoRestart => "restarting",
        UnitState.Failed when unit.Failure is not null => "failed",
        _ => "inactive",
    };

    /// <returns>Null if the unit has no finding, and none is pending.</returns>
    public Outage? FindOutage()
    {
        if (!IsInCrashLoop && unit.Failure is null) return null;
        var condition = IsInCrashLoop ? ServiceCondition.Crashing : ServiceCondition.Failed;
        var since = IsInCrashLoop ? unit.Crashes.FirstOrDefault(LastAt) : unit.Failure!.Since;
        // After the clock was set back, a finding must not wait until it has caught up.
        return new Outage(PlatformKind.Systemd, new ServiceKey("", name), name, condition, since > now ? 0 : since)
        {
            IsAnnounced = IsInCrashLoop || unit.Failure?.IsInherited == false,
            Detail = Result,
            Cause = IsInCrashLoop && unit.Failure is not null ? $"{Cause}; systemd no longer restarts it" : Cause,
            Count = IsInCrashLoop ? Math.Max(unit.Crashes.Count, UnitRules.LoopCrashesMin) : 1,
            FirstAt = since,
            LastAt = LastAt,
        };
    }

    public InstancePart Describe()
    {
        var part = new InstancePart
        {
            Platform = PlatformKind.Systemd, Name = name, Owner = name, State = State, Condition = Decide(),
            IsJudgedByName = true, Aliases = { name[..^UnitNames.ServiceSuffix.Length] },
        };
        if (LastAt > 0 && unit.Result != UnitRules.Dependency)
        {
            part.ExitCode = ExitCode;
            part.ExitReason = unit.Result == "oom-kill" ? "out_of_memory" : "crashed";
            part.ExitAgeMs = Math.Max(0, now - LastAt);
        }

        if (status is not null) part.Restarts = status.Restarts;
        if (IsDown) part.Cause = Cause;
        part.Remedy = part.Condition switch
        {
            ServiceCondition.NotBack or ServiceCondition.Awaited => UnitRemedy.ForAbsence(name),
            ServiceCondition.Failed => UnitRemedy.ForFailure(name, Result),
            _ => "",
        };
        return part;
    }

    private ServiceCondition Decide()
    {
        if (IsDown && IsInCrashLoop) return ServiceCondition.Crashing;
        if (unit.Failure is not null) return ServiceCondition.Failed;
        if (unit.Phase == UnitPhase.Restarting) return ServiceCondition.Crashed;
        // A start on request resets the count of restarts, so the crashes before a deploy do not fail its check.
        if (status?.Restarts > 0 && Math.Abs(now - LastAt) < RecentMsMax)
            return IsInCrashLoop ? ServiceCondition.Crashing : ServiceCondition.RecentlyCrashed;
        var missingMs = now - unit.MissingSince;
        if (unit.MissingSince > 0 && missingMs < ReturnMsMax + TimeSpan.MillisecondsPerDay)
            return missingMs < ReturnMsMax ? ServiceCondition.Awaited : ServiceCondition.NotBack;
        return unit.Phase switch
        {
            UnitPhase.Active when status?.State is null or UnitState.Deactivating or UnitState.Failed =>
                ServiceCondition.Unknown,
            UnitPhase.Active => ServiceCondition.Up,
            UnitPhase.Starting => ServiceCondition.Starting,
            UnitPhase.Finished => ServiceCondition.Finished,
            _ => ServiceCondition.Stopped,
        };
    }
}
