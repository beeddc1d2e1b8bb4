using Weir.Node.Watch.HostChecks.Model;
using Weir.Protocol.Cluster;

namespace Weir.Node.Watch.HostChecks.Units;

/// <summary>Records since when a unit that should run has not worked, although systemd does not show it as failed. It
/// uses no I/O and no clock.</summary>
/// <param name="now">Milliseconds since the epoch.</param>
internal readonly struct UnitDowntimes(UnitRecord unit, UnitFacts status, UnitSetup setup, long now)
{
    /// <summary>Whether systemd is trying to get the unit running. Units that run to completion, and requested stops,
    /// do not count, because they may take any time.</summary>
    private bool IsWanted => status.State switch
    {
        UnitState.Running or UnitState.Exited => false,
        UnitState.Unknown => true,
        _ when setup.IsJob || setup.IsMount => false,
        UnitState.Inactive => status.HasJob,
        // A unit whose starts keep timing out passes through "failed" after each.
        UnitState.Failed => unit.Shortfall is not null,
        UnitState.AutoRestart => unit.Phase == UnitPhase.Restarting,
        UnitState.Deactivating when status.HasJob => setup.IsRestarting || unit.Shortfall is not null,
        _ => true,
    };

    /// <summary>Whether the unit has been running for the whole crash window of 10 minutes. That ends a finding about a
    /// long wait for its restart.</summary>
    public static bool HasRecovered(UnitFacts status, long now) =>
        status.State == UnitState.Running && now - status.ActiveSince >= CrashLoop.WindowMs;

    /// <summary>Updates the unit's downtimes. Call this after its phase was updated.</summary>
    public void Update()
    {
        // For an inactive or failed unit, count from now. Queuing a job does not update the time of its last state
        // change, which may be months ago.
        if (IsWanted) unit.Shortfall ??= new UnitDowntime { Since = status.IsDown ? now : GetChangeTime(status) };
        else unit.Shortfall = null;
        if (status.State == UnitState.Activating && unit.Shortfall?.IsInherited == true)
            unit.Shortfall = new UnitDowntime { Since = GetChangeTime(status) };

        // A failed socket, timer or path unit matters only while its service is inactive. In a container, for example,
        // journald works although its audit socket has failed.
        if (setup.Trigger?.HasFailed != true || status.IsActive) unit.TriggerFailure = null;
        else unit.TriggerFailure ??= new UnitDowntime { Since = GetChangeTime(setup.Trigger.Status, status) };

        UpdateRestartWait();
    }

    private long GetChangeTime(params UnitFacts[] units)
    {
        var at = units.Max(facts => facts.ChangedAt);
        return at > 0 ? Math.Min(at, now) : now;
    }

    private void UpdateRestartWait()
    {
        var hasStayedUp = HasRecovered(status, now) || (!status.IsActive && status.ActiveMs >= CrashLoop.WindowMs
            && status.ActiveSince > unit.RestartWait?.Since);
        if (hasStayedUp || unit.IsInCrashLoop) unit.RestartWait = null;
        if (unit.IsInCrashLoop) return;
        if (status.State == UnitState.AutoRestart && unit.Phase == UnitPhase.Restarting)
        {
            unit.RestartWait ??= new UnitDowntime { Since = GetChangeTime(status) };
            return;
        }

        var wait = unit.RestartWait;
        if (wait is null) return;
        var wasLong = GetChangeTime(status) - wait.Since >= HostCheckLimits.RestartDelayMax.TotalMilliseconds;
        var hasSucceededOrStopped = status.State is UnitState.Exited or UnitState.AutoRestart
            || unit.Phase is UnitPhase.Stopped or UnitPhase.Finished;
        if (wasLong && !wait.IsInherited && !hasSucceededOrStopped) wait.IsRecovering = true;
        else unit.RestartWait = null;
    }
}
