using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Records why an enabled unit is inactive although nobody stopped it. systemd does not treat that as a
/// failure, and does not try to start the unit. It uses no I/O and no clock.</summary>
/// <param name="now">Milliseconds since the epoch.</param>
internal readonly struct UnitAbsences(UnitRecord unit, UnitFacts status, UnitSetup setup, long now)
{
    /// <summary>The run time from which a unit counts as a server. Some boot tasks are not oneshot units, such as
    /// Ubuntu's dmesg.service, but they end much sooner.</summary>
    private const long ServerMsMin = TimeSpan.MillisecondsPerHour;

    /// <summary>Records the absence of a unit that should have started again after a boot.</summary>
    /// <param name="omission">See <see cref="UnitSnapshot.Omission"/>.</param>
    public void NoteBoot(string? omission)
    {
        var before = unit.Absence;
        unit.Absence = omission is null ? null : new UnitAbsence
        {
            Kind = UnitAbsenceKind.NotStarted, Cause = omission, Since = before?.Since ?? unit.MissingSince,
            IsInherited = before?.IsInherited == true,
        };
    }

    /// <summary>Records that a server has ended by itself, with a result that systemd counts as a success.</summary>
    public void NoteEnd()
    {
        // Exit code 143 counts as SIGTERM. The unit of a JVM often declares it a success, with SuccessExitStatus=143.
        var wasKilled = status.WasKilled || status.ExitCode == UnitFacts.Terminated;
        if (!wasKilled && status.ActiveMs < ServerMsMin) return;
        var cause = wasKilled
            ? $"signal {status.ExitCode - UnitFacts.SignalBase} has ended it" : "it has ended by itself";
        unit.RunStartedAt = status.StartedAt;
        unit.Absence = new UnitAbsence
        {
            Kind = wasKilled ? UnitAbsenceKind.Killed : UnitAbsenceKind.Ended, Since = now, Run = status.Run,
            Cause = $"{cause}, and systemd does not restart it",
        };
    }

    public void Update()
    {
        // A unit with a queued job does not count as left down, because somebody has asked to start or stop it. An
        // operator can therefore clear a recorded absence with `systemctl stop`.
        var isLeftDown = status.State == UnitState.Inactive && !status.HasJob && setup.IsEnabled;
        var hasLoadError = setup.LoadError.Length > 0;
        // Ignore the type of a unit that failed to load, because systemd treats a unit file without ExecStart as a
        // oneshot.
        var mayBeServer = hasLoadError ? !setup.IsOnDemand : setup.IsServer;
        if (!isLeftDown || !mayBeServer || status.Run != unit.Absence?.Run) unit.Absence = null;

        unit.HasRunWithLoadError = hasLoadError && (status.IsActive || unit.HasRunWithLoadError);
        if (!isLeftDown || !setup.IsWantedButUnloadable || unit.HasRunWithLoadError) unit.LoadFailure = null;
        else unit.LoadFailure ??= new UnitDowntime { Since = unit.Absence?.Since ?? now };
    }
}
