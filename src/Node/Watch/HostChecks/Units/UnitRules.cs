using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Updates the record of one unit from one observation, without I/O or a clock. Observing the same status
/// again changes nothing.</summary>
/// <param name="now">Milliseconds since the epoch.</param>
internal readonly struct UnitRules(UnitRecord unit, UnitFacts status, UnitSetup setup, long now)
{
    /// <summary>The result of a start that a required unit has prevented.</summary>
    public const string Dependency = "dependency";

    private const int CrashesMax = 100;

    private UnitAbsences Absences => new(unit, status, setup, now);

    private bool IsKnownFailure => unit.Phase == UnitPhase.Failed && unit.EndedRun == status.Run;

    /// <summary>Whether a run has really succeeded. systemd also reports success for a run that it stopped with
    /// SIGTERM, and for one that a job is only about to start.</summary>
    private bool HasSucceeded => status.Result == UnitFacts.Success && status.Run.Length > 0 && !status.WasKilled
        && !status.HasJob && status.Run != unit.Failure?.LastRun;

    /// <summary>Applies a status whose history is unknown, as after a restart of Weir.</summary>
    public void ApplyListed(UnitSnapshot listed)
    {
        if (unit.Phase == UnitPhase.Active) unit.HasLostDependency |= setup.HasLostDependency;
        if (status.State == UnitState.Failed && !IsKnownFailure && status.MayHaveBeenStopped(setup)) NoteStop();
        if (listed.IsBlocked && unit.Failure?.IsOfEarlierBoot != false) NoteFailure(Dependency, now);
        if (unit.MissingSince > 0) Absences.NoteBoot(listed.Omission);
        // Treat the unit as stopped if it ended while Weir was not watching, because that may have been a requested
        // stop.
        if (unit.Phase == UnitPhase.Active && status.State == UnitState.Inactive) unit.Phase = UnitPhase.Stopped;
        ApplyChange();
        if (unit.Phase == UnitPhase.Stopped && unit.Failure is null) ForgetCrashes();
    }

    public void ApplyChange()
    {
        // The failure of a timer's service normally lasts until a later run succeeds. If the timer is gone, there is no
        // later run, so treat it as an ordinary failure.
        if (unit.HasTimer && !setup.HasTimer) unit.Failure?.IsOfTimer = false;
        unit.HasTimer = setup.HasTimer;
        unit.RestartsAtExit = Math.Min(unit.RestartsAtExit, status.Restarts);
        if (status.State != UnitState.Inactive || !setup.IsManual) unit.MissingSince = 0;
        if (status.State != UnitState.Inactive || status.HasJob) unit.HasExited = false;
        if (status.IsStoppingUnasked && unit.Phase == UnitPhase.Active)
            unit.HasExited = setup.IsServer;
        // Remember a lost dependency until the unit starts again, because the dependency can be running again before a
        // slow stop has ended.
        if (status.IsActive || status.State == UnitState.Activating) unit.HasLostDependency = false;
        if (unit.Phase == UnitPhase.Active && status.HasJob) unit.HasLostDependency |= setup.HasLostDependency;
        ApplyState();
        if (unit.HasLostDependency && status.IsDown && !status.HasJob)
        {
            unit.HasLostDependency = false;
            NoteFailure(Dependency, now);
        }

        new UnitDowntimes(unit, status, setup, now).Update();
        Absences.Update();
    }

    /// <summary>Applies the end of a start, stop or reload. systemd has sent the resulting status before.</summary>
    public void ApplyJobEnd(string result)
    {
        switch (result)
        {
            // A job that is "done" but leaves the unit failed cannot be a start, so it was a stop.
            case "done" when status.State == UnitState.Failed && !IsKnownFailure:
                NoteStop();
                break;
            case "done" when status.IsDown && unit.Failure is null:
                ForgetCrashes();
                break;
            case "failed" when status.State == UnitState.Failed:
                NoteFailedRun();
                break;
            case Dependency when status.IsDown && (setup.IsEnabled || setup.HasTimer):
                NoteFailure(Dependency, now);
                break;
        }
    }

    private void ApplyState()
    {
        switch (status.State)
        {
            case UnitState.Activating:
                unit.Phase = UnitPhase.Starting;
                break;
            case UnitState.Running or UnitState.Exited:
                unit.Phase = UnitPhase.Active;
                if (status.State == UnitState.Exited || unit.Failure?.IsOfTimer == false) Recover();
                break;
            case UnitState.AutoRestart:
                NoteRestart();
                break;
            case UnitState.Inactive:
                NoteInactive();
                break;
            // While there is a job, only its result distinguishes a failed start from a requested stop.
            case UnitState.Failed when !status.HasJob && !IsKnownFailure:
                // Treat an exit after SIGTERM as a stop. Before version 240, systemd can report the end of a stop job
                // ahead of the unit's state.
                if (status.MayHaveBeenStopped(setup) && status.ExitCode == UnitFacts.Terminated) NoteStop();
                else NoteFailedRun();
                break;
        }
    }

    private void NoteInactive()
    {
        // `systemctl reset-failed` is the only direct way from failed to inactive.
        var wasReset = unit.Phase == UnitPhase.Failed && status.Result == UnitFacts.Success;
        var hasFinished = HasSucceeded && status.Run != unit.EndedRun && setup.IsJob;
        var hasEndedUnasked = unit.Phase == UnitPhase.Active && !status.HasJob && !status.HasExitedWhileStopping;
        unit.HasExited |= hasEndedUnasked && setup.IsServer;
        if (unit.HasExited && unit.Phase == UnitPhase.Active) Absences.NoteEnd();
        if (wasReset || HasSucceeded || !IsFailureKept()) Recover();
        if (status.HasJob) unit.Phase = UnitPhase.Starting;
        else unit.Phase = hasFinished ? UnitPhase.Finished : UnitPhase.Stopped;
    }

    /// <summary>Whether the recorded failure persists although the unit is inactive.</summary>
    private bool IsFailureKept()
    {
        if (unit.Failure is null) return false;
        if (unit.Failure.IsOfTimer || status.HasJob) return true;
        return unit.Result == Dependency && setup.IsEnabled && !unit.Failure.IsOfEarlierBoot;
    }

    private void NoteRestart()
    {
        // Record systemd's restart count without a restart that is already queued, because systemd increments the count
        // when it queues the restart job.
        unit.RestartsAtExit = status.HasJob ? Math.Max(unit.RestartsAtExit, status.Restarts - 1) : status.Restarts;
        // Ignore this status. When the next run starts, systemd resets the result to success before it changes the
        // state.
        if (status.HasJob && status.Result == UnitFacts.Success) return;
        unit.WasBrief = status.Result == UnitFacts.Success && status.ActiveMs < CrashLoop.WorkMsMin;
        // Workers and gettys end with 0, and are restarted by design. So is a server that RuntimeMaxSec recycles.
        var isRecycled = setup.RestartsAlways && status.HasReachedTimeLimit(setup);
        if (status.Result == UnitFacts.Success || status.WasSkipped || isRecycled)
        {
            if (unit.Failure?.FirstRun == status.Run) unit.Failure = null;
            unit.Phase = UnitPhase.Active;
            return;
        }

        if (unit.Phase == UnitPhase.Restarting && unit.EndedRun == status.Run) return;
        // A oneshot service with a timer may be retried only hours later, so its failed run counts as a failure at
        // once.
        if (setup is { HasTimer: true, IsOneShot: true })
        {
            NoteFailedRun();
            unit.Phase = UnitPhase.Restarting;
            return;
        }

        // Discard the failure of this run, because systemd passes through "failed" on its way to a restart.
        if (unit.Failure?.FirstRun == status.Run) unit.Failure = null;
        EndRun(UnitPhase.Restarting);
        unit.RestartWait?.IsInherited = false;
        NoteResult(status.Result);
        ExpireCrashes();
        if (unit.Crashes.Count >= CrashesMax) unit.Crashes.RemoveAt(0);
        unit.Crashes.Add(now);
        // A unit has one finding at a time, so no crash loop begins while the unit has a failure that raises an alert.
        // An inherited failure, from before Weir watched the unit, raises none.
        unit.IsInCrashLoop |= CrashLoop.Holds(unit.Crashes.Count) && unit.Failure?.IsInherited != false;
    }

    private void NoteStop()
    {
        EndRun(UnitPhase.Failed);
        if (unit.Failure?.IsOfTimer == true) return;
        unit.Failure = null;
        ForgetCrashes();
    }

    private void NoteFailedRun()
    {
        EndRun(UnitPhase.Failed);
        NoteFailure(status.Result, status.ChangedAt > 0 ? Math.Min(status.ChangedAt, now) : now);
    }

    private void NoteFailure(string result, long at)
    {
        if (unit.Failure is null || unit.Failure.IsInherited)
        {
            ExpireCrashes();
            unit.Failure = new UnitFailure { Since = at, FirstRun = status.Run };
        }

        unit.Failure.LastAt = at;
        unit.Failure.LastRun = status.Run;
        unit.Failure.IsOfTimer = setup.HasTimer;
        unit.Failure.IsOfEarlierBoot = false;
        NoteResult(result);
    }

    private void NoteResult(string result)
    {
        unit.Result = result;
        unit.ExitCode = result == Dependency ? 0 : status.ExitCode;
    }

    private void EndRun(UnitPhase phase)
    {
        if (unit.EndedRun != status.Run)
        {
            unit.PreviousRunStartedAt = status.Restarts > 0 ? unit.RunStartedAt : 0;
            unit.RunStartedAt = status.StartedAt;
        }

        unit.Phase = phase;
        unit.EndedRun = status.Run;
    }

    private void Recover()
    {
        if (unit.Failure is null) return;
        unit.Failure = null;
        ForgetCrashes();
    }

    private void ExpireCrashes()
    {
        while (unit.Crashes.Count > 0 && !CrashLoop.IsInWindow(unit.Crashes[0], now)) unit.Crashes.RemoveAt(0);
        if (unit.Crashes.Count == 0 && unit.Failure is null) unit.IsInCrashLoop = false;
    }

    private void ForgetCrashes()
    {
        unit.Crashes.Clear();
        unit.RestartWait = null;
        unit.Shortfall = null;
        unit.IsInCrashLoop = false;
    }
}
