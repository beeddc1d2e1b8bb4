using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

/// <summary>Enabled units that systemd shows as inactive, although nobody stopped them.</summary>
public sealed class UnitAbsenceTests : UnitLife
{
    private const int Hour = 3600, Day = 86_400;

    /// <summary>systemd takes a file without ExecStart for that of a oneshot.</summary>
    private static readonly UnitSetup Broken = new()
    {
        IsEnabled = true, IsOneShot = true, LoadError = "bad-setting", IsWantedButUnloadable = true,
    };

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_that_a_signal_has_ended_is_a_finding_after_15_minutes(bool isCaught)
    {
        Start();
        End(seconds: 60, exitCode: UnitFacts.Terminated, wasKilled: !isCaught);

        AssertFindingAfter15Minutes("signal 15");
    }

    [Fact]
    public void A_server_that_a_boot_leaves_out_is_a_finding_also_after_the_next_boot()
    {
        Start();
        Omission = "an ordering cycle";
        Reboot();
        Pass(seconds: 900);
        Reboot();
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);
        Assert.Equal(Omission, Reading!.StartError);

        Reboot(new UnitFacts(UnitState.Running, "next"));
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void A_file_with_an_error_is_a_finding_until_the_server_runs_again()
    {
        var repaired = Setup;
        Start();
        Reload(Broken);
        Omission = "not started";
        Reboot();
        Pass(seconds: 900);
        Assert.Contains("bad-setting", Reading!.StartError);
        Assert.Equal(0, Reading.LastAt);

        Reload(repaired);
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);

        Start();
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void A_reload_finds_the_error_in_the_file_of_an_inactive_unit()
    {
        Reload(Broken);

        AssertFindingAfter15Minutes("bad-setting");
    }

    [Fact]
    public void A_server_that_exits_with_0_after_an_hour_is_only_listed_for_a_day()
    {
        Start();
        // A server of Type=notify announces its end, so it is stopping when it exits.
        Change(Status with { State = UnitState.Deactivating, IsStoppingUnasked = true });
        Status = Status with { IsStoppingUnasked = false, HasExitedWhileStopping = true };
        End(Hour);
        Pass(Day - 1);
        RestartWeir();
        AssertState(ServiceCondition.Ended, null);

        Pass(seconds: 1);
        AssertState(ServiceCondition.Exited, null);
    }

    [Theory]
    [InlineData("boot job", 5, false)]
    [InlineData("short run", Hour - 1, false)]
    [InlineData("oneshot", Day, true)]
    [InlineData("on demand", Day, false)]
    [InlineData("on demand", Day, true)]
    [InlineData("disabled", Day, true)]
    public void Boot_jobs_idle_services_and_disabled_units_may_end(string kind, int seconds, bool wasKilled)
    {
        Setup = new UnitSetup
        {
            IsEnabled = kind != "disabled", IsOneShot = kind == "oneshot", IsOnDemand = kind == "on demand",
        };
        Start();

        End(seconds, wasKilled ? UnitFacts.Terminated : 0, wasKilled);

        AssertSilent();
    }

    [Theory]
    [InlineData("oneshot")]
    [InlineData("on demand")]
    [InlineData("stopped")]
    [InlineData("unwatched")]
    public void A_boot_may_leave_out_what_is_no_server_or_did_not_run_until_the_shutdown(string kind)
    {
        Setup = Setup with { IsOneShot = kind == "oneshot", IsOnDemand = kind == "on demand" };
        Start();
        if (kind == "stopped") Stop();
        Table.Record.HasLeftEarly = kind == "unwatched";
        Omission = "not started";

        Reboot();

        AssertSilent();
    }

    [Fact]
    public void An_end_that_Weir_has_not_seen_does_not_count()
    {
        Start();
        Status = Status with { State = UnitState.Inactive, WasKilled = true, ExitCode = UnitFacts.Terminated };

        RestartWeir();

        AssertSilent();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_requested_stop_does_not_count(bool hasLoadError)
    {
        Start();
        if (hasLoadError) Reload(Broken);

        Stop();

        AssertSilent();
    }

    [Theory]
    [InlineData("stop")]
    [InlineData("disable")]
    [InlineData("mask")]
    [InlineData("unseen run")]
    public void An_operator_can_end_an_absence(string action)
    {
        Start();
        End(seconds: 60, UnitFacts.Terminated, wasKilled: true);
        // `systemctl try-restart`, as from a package's script, changes nothing.
        EndJob("done");
        Pass(seconds: 900);
        Assert.NotNull(Finding);

        if (action == "stop") Stop();
        if (action == "unseen run") Status = Status with { Run = "another" };
        Setup = Setup with { IsEnabled = action != "disable", IsRemoved = action == "mask" };
        RestartWeir();

        Assert.Null(Finding);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void What_the_first_list_after_an_upgrade_finds_is_not_sent(bool hasLoadError)
    {
        Start();
        Table.Record.KnowsAbsences = false;
        Omission = "not started";
        if (hasLoadError) Setup = Broken;

        Reboot();
        Pass(Hour);
        RestartWeir();

        AssertState(ServiceCondition.Failed, null);
        Assert.True(Assert.Single(Table.Describe(Now)).IsInherited);
    }

    [Fact]
    public void A_program_that_hangs_or_dies_behind_an_active_unit_is_not_detected()
    {
        Start();
        Pass(Day);
        AssertState(ServiceCondition.Up, null);

        Change(Status with { State = UnitState.Exited });
        Pass(Day);
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void A_timer_that_was_stopped_or_never_fires_is_not_detected()
    {
        Setup = new UnitSetup { HasTimer = true };
        Start();
        End(seconds: 5);

        Pass(30 * Day);

        AssertState(ServiceCondition.Finished, null);
    }

    private void End(int seconds, int exitCode = 0, bool wasKilled = false)
    {
        Pass(seconds);
        Change(Status with
        {
            State = UnitState.Inactive, ActiveMs = seconds * 1000L, ExitCode = exitCode, WasKilled = wasKilled,
        });
    }

    private void Stop()
    {
        Change(Status with { HasJob = true });
        End(Day, UnitFacts.Terminated, wasKilled: true);
        EndJob("done");
    }

    private void Reload(UnitSetup setup)
    {
        Setup = setup;
        var reload = new UnitSignal.Reconfigured(IsReload: true);
        if (setup.LoadError.Length > 0) reload.Unloadable.Add(Name);
        Send(reload);
    }

    private void AssertFindingAfter15Minutes(string cause)
    {
        Pass(seconds: 899);
        RestartWeir();
        AssertState(ServiceCondition.Failed, null);

        Pass(seconds: 1);
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);
        Assert.Contains(cause, Reading!.StartError);

        Setup = new UnitSetup { IsEnabled = true };
        Start();
        AssertState(ServiceCondition.Up, null);
    }

    private void AssertSilent()
    {
        Pass(Hour);
        RestartWeir();
        Assert.Null(Finding);
        Assert.Equal(ServiceTrouble.None, ServiceJudge.Judge(Condition).Trouble);
    }
}
