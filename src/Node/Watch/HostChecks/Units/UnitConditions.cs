using System.Globalization;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Describes one systemd unit in the terms of the service model. Has no side effects.</summary>
/// <param name="status">Null, like the setup, if systemd has not reported the unit since Weir started.</param>
/// <param name="now">Milliseconds since the epoch.</param>
internal readonly struct UnitConditions(string name, UnitRecord unit, UnitFacts? status, UnitSetup? setup, long now)
{
    /// <summary>How long a unit that ran before a reboot may stay inactive after it before it is shown as not back. A
    /// script or an operator may start it late.</summary>
    private const long ReturnMsMax = 5 * TimeSpan.MillisecondsPerMinute;

    /// <summary>When the unit last failed or crashed; 0 if it never has.</summary>
    private long LastAt => Math.Max(unit.Failure?.LastAt ?? 0, unit.Crashes.LastOrDefault());

    /// <summary>Whether the unit is in a crash loop. If systemd gives up restarting it, that is no recovery, so the
    /// loop lasts as long as the failure.</summary>
    private bool IsInCrashLoop => unit.IsInCrashLoop && (IsDown || CrashLoop.IsInWindow(LastAt, now));

    /// <summary>Whether systemd started the current run automatically. Otherwise somebody requested the run, as in a
    /// deploy, and earlier exits must not fail <c>weir services --check</c>. A restart count above 0 does not prove an
    /// automatic start, because systemd keeps the count if the request comes during a restart delay.</summary>
    private bool WasRestartedBySystemd => status?.Restarts > unit.RestartsAtExit;

    /// <summary>Whether the unit's last run exited with 0 within a minute, and the unit either waits for its automatic
    /// restart or has run for less than a minute since that restart.</summary>
    private bool KeepsEnding
    {
        get
        {
            if (!unit.WasBrief) return false;
            if (status?.State == UnitState.AutoRestart) return true;
            return WasRestartedBySystemd && now - status?.ActiveSince < CrashLoop.WorkMsMin;
        }
    }

    private string StateCause => status?.IsDown == true && status.HasJob
        ? "its start waits for other jobs of systemd" : $"systemd shows it as {status?.StateText}";

    private string TriggerCause => $"nothing starts it, because {setup?.Trigger?.Cause}";

    private string LoadCause => $"systemd cannot load its file: {setup?.LoadError}".TrimEnd(':', ' ');

    /// <summary>Whether the unit is enabled but inactive for a reason that becomes a finding.</summary>
    private bool IsLeftDown =>
        unit.LoadFailure is not null || unit.Absence?.Kind is UnitAbsenceKind.NotStarted or UnitAbsenceKind.Killed;

    private bool HasJustEnded =>
        unit.Absence?.Kind == UnitAbsenceKind.Ended && now - unit.Absence.Since < TimeSpan.MillisecondsPerDay;

    private string AbsenceCause => unit.LoadFailure is null ? unit.Absence.Cause : LoadCause;

    private string AbsenceResult => unit.LoadFailure is null ? UnitRemedy.LeftDown : UnitRemedy.Unloadable;

    private bool IsDown => unit.Failure is not null || unit.Phase == UnitPhase.Restarting;

    private bool HasRecovered => status is not null && UnitDowntimes.HasRecovered(status, now);

    private string ExitCode => unit.ExitCode == 0 ? "" : unit.ExitCode.ToString(CultureInfo.InvariantCulture);

    private string Result => unit.Failure?.IsOfEarlierBoot == true ? UnitRemedy.EarlierBoot : unit.Result;

    private string Cause => unit.Result switch
    {
        UnitRules.Dependency => "a dependency has failed",
        _ when setup?.IsMount == true =>
            CauseText.Shorten($"systemd cannot mount {setup.MountPoint}: result {unit.Result}"),
        "exit-code" when setup?.FailedProgram.Length > 0 => CauseText.Shorten(
            $"result exit-code, status {UnitFacts.ExecFailure}: systemd cannot execute {setup.FailedProgram}"),
        "exit-code" when unit.ExitCode > 0 => $"result exit-code, status {unit.ExitCode}",
        "signal" or "core-dump" when unit.ExitCode > UnitFacts.SignalBase =>
            $"result {unit.Result}, signal {unit.ExitCode - UnitFacts.SignalBase}",
        _ => $"result {unit.Result}",
    };

    private string State => status?.State switch
    {
        UnitState.Running => setup?.IsMount == true ? "active" : "running",
        UnitState.Exited => "active",
        UnitState.Activating => "starting",
        UnitState.Deactivating => "stopping",
        UnitState.AutoRestart => "restarting",
        UnitState.Failed when unit.Failure is not null => "failed",
        UnitState.Unknown => "unknown",
        _ => "inactive",
    };

    /// <returns>Null if the unit has no finding, and none is pending.</returns>
    public Outage? FindOutage()
    {
        if (IsInCrashLoop)
        {
            return CreateOutage(ServiceCondition.Crashing, unit.Crashes.FirstOrDefault(LastAt)) with
            {
                Cause = unit.Failure is null ? Cause : $"{Cause}; systemd no longer restarts it",
                Count = Math.Max(unit.Crashes.Count, CrashLoop.CrashesMin),
                // Also allow quoting from the previous run. The finding is sent at once, when the lines of the latest
                // run may not have arrived yet.
                RunStartedAt = unit.PreviousRunStartedAt > 0 ? unit.PreviousRunStartedAt : unit.RunStartedAt,
            };
        }

        // All these outages raise UnitFailed. Of those that are due, the first in the list is the most informative.
        var earliest = now;
        return ListFailures().MinBy(outage => Math.Max(earliest, ServiceJudge.GetAlertAt(outage)));
    }

    public InstancePart Describe()
    {
        var part = new InstancePart
        {
            Platform = PlatformKind.Systemd, Name = name, Owner = name, State = State, Condition = GetCondition(),
            IsJudgedByName = true, Aliases = { ListAliases() }, IsInherited = FindOutage()?.IsAnnounced == false,
        };
        // A failed dependency or mount has no exit of the unit's own process to show.
        var hasOwnExit = LastAt > 0 && unit.Result != UnitRules.Dependency && setup?.IsMount != true;
        if (hasOwnExit)
        {
            part.ExitCode = ExitCode;
            part.ExitReason = unit.Result == "oom-kill" ? "out_of_memory" : "crashed";
            part.ExitAgeMs = Math.Max(0, now - LastAt);
        }

        if (status is not null) part.Restarts = status.Restarts;
        part.Cause = IsDown ? Cause : GetCause(part.Condition);
        part.Remedy = part.Condition switch
        {
            ServiceCondition.NotBack or ServiceCondition.Awaited => UnitRemedy.ForAbsence(name),
            ServiceCondition.Ended => UnitRemedy.ForFailure(name, UnitRemedy.LeftDown),
            ServiceCondition.Failed when unit.Failure is null && IsLeftDown =>
                UnitRemedy.ForFailure(name, AbsenceResult),
            ServiceCondition.Failed when unit.Failure is null =>
                UnitRemedy.ForFailure(name, setup?.Trigger?.Name ?? ""),
            ServiceCondition.Failed => UnitRemedy.ForFailure(name, Result),
            ServiceCondition.Stalled => UnitRemedy.ForFailure(name, UnitRemedy.NotRunning),
            _ => "",
        };
        return part;
    }

    private IEnumerable<string> ListAliases() => (setup?.Names ?? []).Prepend(name).Where(UnitNames.IsService)
        .SelectMany(alias => new[] { alias, alias[..^UnitNames.ServiceSuffix.Length] }).Except([name]);

    private IEnumerable<Outage> ListFailures()
    {
        var hasOwnFailure = unit.Failure is not null && unit.Result != UnitRules.Dependency;
        if (unit.TriggerFailure is not null && !hasOwnFailure)
        {
            var outage = CreateOutage(ServiceCondition.Failed, unit.TriggerFailure);
            yield return outage with { Cause = TriggerCause, Detail = setup?.Trigger?.Name ?? "", LastAt = 0 };
        }

        if (unit.Failure is not null)
        {
            var outage = CreateOutage(ServiceCondition.Failed, unit.Failure.Since);
            yield return outage with { IsAnnounced = !unit.Failure.IsInherited };
        }

        if (unit.RestartWait is not null && !HasRecovered)
        {
            var state = status?.IsActive == true ? "has not stayed up for 10 minutes yet" : "waits for its restart";
            var outage = CreateOutage(ServiceCondition.Crashed, unit.RestartWait);
            yield return outage with { Cause = $"{Cause}; it {state}" };
        }

        if (unit.Shortfall is not null)
        {
            var outage = CreateOutage(ServiceCondition.Stalled, unit.Shortfall);
            // Ignore a crash from before the unit began to stall. It does not explain the stall, so its lines must not
            // be quoted.
            yield return outage with { Cause = StateCause, LastAt = LastAt >= unit.Shortfall.Since ? LastAt : 0 };
        }

        if (IsLeftDown) yield return DescribeAbsence();
    }

    private Outage DescribeAbsence()
    {
        var since = unit.LoadFailure?.Since ?? unit.Absence.Since;
        var isInherited = unit.LoadFailure?.IsInherited ?? unit.Absence.IsInherited;
        var wasKilled = unit.LoadFailure is null && unit.Absence.Kind == UnitAbsenceKind.Killed;
        return CreateOutage(ServiceCondition.Stalled, since) with
        {
            Cause = AbsenceCause, Detail = AbsenceResult, IsAnnounced = !isInherited, LastAt = wasKilled ? since : 0,
            RunStartedAt = unit.RunStartedAt,
        };
    }

    private Outage CreateOutage(ServiceCondition condition, UnitDowntime downtime) =>
        CreateOutage(condition, downtime.Since) with
        {
            IsAnnounced = !downtime.IsInherited, Detail = UnitRemedy.NotRunning,
        };

    /// <summary>Creates an outage. If it seems to begin in the future, because the clock was set back, its start is set
    /// to 0, so that the finding is due at once.</summary>
    private Outage CreateOutage(ServiceCondition condition, long since)
    {
        // A stalled unit keeps a start time in the future, because a slow start is no failure yet, and clocks are often
        // corrected during a boot.
        var beganAt = since > now && condition != ServiceCondition.Stalled ? 0 : since;
        return new Outage(PlatformKind.Systemd, new ServiceKey("", name), name, condition, beganAt)
        {
            Detail = Result, Cause = Cause, FirstAt = since, LastAt = LastAt,
            // If a failed dependency has prevented the run, do not quote the unit's earlier lines, because they do not
            // explain that.
            RunStartedAt = unit.Result == UnitRules.Dependency ? LastAt : unit.RunStartedAt,
            RunEndedAt = FindNextRunStart(),
        };
    }

    /// <summary>Returns when the next run began, so that its lines are not quoted. By default, systemd restarts a unit
    /// within 100 ms.</summary>
    /// <returns>0 unless another run has begun just after the last failure.</returns>
    private long FindNextRunStart()
    {
        if (status is null) return 0;
        var isNewRun = status.Run != unit.EndedRun && status.StartedAt > unit.RunStartedAt;
        if (!isNewRun) return 0;
        return status.StartedAt - LastAt < TimeSpan.MillisecondsPerSecond ? status.StartedAt : 0;
    }

    private string GetCause(ServiceCondition condition) => condition switch
    {
        ServiceCondition.Failed => IsLeftDown ? AbsenceCause : TriggerCause,
        ServiceCondition.Ended => AbsenceCause,
        ServiceCondition.Stalled => StateCause,
        ServiceCondition.Unknown when status?.State == UnitState.Unknown => StateCause,
        ServiceCondition.Unknown when setup?.LoadError.Length > 0 => LoadCause,
        ServiceCondition.Unknown when KeepsEnding => "it keeps ending with 0 within a minute of its start",
        _ => "",
    };

    private ServiceCondition GetCondition()
    {
        if (IsDown && IsInCrashLoop) return ServiceCondition.Crashing;
        var hasFailed = unit.Failure is not null || unit.TriggerFailure is not null || IsLeftDown;
        if (hasFailed) return ServiceCondition.Failed;
        if (HasJustEnded) return ServiceCondition.Ended;
        if (unit.Phase == UnitPhase.Restarting) return ServiceCondition.Crashed;

        var isStalled = unit.Shortfall is not null && ServiceJudge.IsLasting(unit.Shortfall.Since, now);
        if (isStalled) return ServiceCondition.Stalled;

        // The last crash can be in the future if the clock was set back.
        var hasJustCrashed = WasRestartedBySystemd && Math.Abs(now - LastAt) < CrashLoop.RecentMs;
        if (hasJustCrashed) return IsInCrashLoop ? ServiceCondition.Crashing : ServiceCondition.RecentlyCrashed;

        // A unit that ran before a reboot and has not started since is "awaited" for the first 5 minutes, and then
        // shown as not back for a day.
        var missingMs = now - unit.MissingSince;
        var isMissing = unit.MissingSince > 0 && missingMs < ReturnMsMax + TimeSpan.MillisecondsPerDay;
        if (isMissing) return missingMs < ReturnMsMax ? ServiceCondition.Awaited : ServiceCondition.NotBack;

        return unit.Phase switch
        {
            // systemd rejects a restart if it cannot load the unit's file. The old process then keeps running, so an
            // active unit does not prove that the restart worked.
            UnitPhase.Active or UnitPhase.Finished when setup?.LoadError.Length > 0 => ServiceCondition.Unknown,
            _ when status?.State == UnitState.Unknown => ServiceCondition.Unknown,
            UnitPhase.Active when KeepsEnding => ServiceCondition.Unknown,
            UnitPhase.Active when status?.State is null or UnitState.Deactivating or UnitState.Failed =>
                ServiceCondition.Unknown,
            UnitPhase.Active => ServiceCondition.Up,
            UnitPhase.Starting => ServiceCondition.Starting,
            _ when setup?.Trigger is not null =>
                setup.LoadError.Length > 0 ? ServiceCondition.Unknown : ServiceCondition.Up,
            UnitPhase.Finished => ServiceCondition.Finished,
            _ => unit.HasExited ? ServiceCondition.Exited : ServiceCondition.Stopped,
        };
    }
}
