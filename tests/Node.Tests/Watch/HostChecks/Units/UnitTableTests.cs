using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

public sealed class UnitTableTests : UnitLife
{
    [Fact]
    public void A_failure_is_listed_at_once_and_is_a_finding_from_30_seconds_until_the_unit_runs()
    {
        Start();
        Fail();
        Pass(seconds: 29);
        RestartWeir();
        AssertState(ServiceCondition.Failed, null);

        Pass(seconds: 1);
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);

        Start();
        AssertState(ServiceCondition.Up, null);
    }

    [Theory]
    [InlineData("done", false)]
    [InlineData("failed", true)]
    public void The_result_of_the_job_tells_a_stop_from_a_failed_start(string result, bool isFailure)
    {
        Start();
        Change(Status with { State = UnitState.Failed, Result = "exit-code", ExitCode = 143, HasJob = true });
        Assert.Equal(ServiceCondition.Unknown, Condition);

        EndJob(result);
        RestartWeir();
        Pass(seconds: 60);

        if (isFailure) AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);
        else AssertState(ServiceCondition.Stopped, null);
    }

    [Theory]
    [InlineData("exit-code", true, false)]
    [InlineData("exit-code", false, true)]
    [InlineData("watchdog", true, true)]
    public void An_unseen_exit_is_a_failure_unless_the_unit_was_being_stopped(
        string result, bool wasStopping, bool isFailure)
    {
        Start();
        Status = Status with { State = UnitState.Failed, Result = result, HasExitedWhileStopping = wasStopping };

        RestartWeir();
        Pass(seconds: 60);

        Assert.Equal(isFailure, Finding == HostCheck.UnitFailed);
    }

    [Theory]
    [InlineData(290, true)]
    [InlineData(310, false)]
    public void Three_restarts_in_ten_minutes_are_a_loop_until_ten_minutes_pass_without_one(int gap, bool isLoop)
    {
        for (var i = 0; i < 3; i++)
        {
            Assert.Null(Finding);
            Crash();
            RestartWeir();
            Start();
            Pass(seconds: gap);
        }

        Assert.Equal(isLoop, Finding == HostCheck.UnitCrashes);
        Pass(seconds: 600 - gap);
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void A_loop_that_systemd_gives_up_keeps_its_finding_until_the_unit_runs()
    {
        for (var i = 0; i < 5; i++) Crash();
        Change(Status with { State = UnitState.Inactive, HasJob = true });
        Change(Status with { State = UnitState.Failed });
        EndJob("failed");
        Pass(seconds: 3600);
        RestartWeir();
        AssertState(ServiceCondition.Crashing, HostCheck.UnitCrashes);

        Start();
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void A_stop_ends_a_loop()
    {
        for (var i = 0; i < 3; i++) Crash();

        Change(Status with { State = UnitState.Inactive, HasJob = true });
        EndJob("done");

        AssertState(ServiceCondition.Stopped, null);
    }

    [Theory]
    [InlineData(60_000, true)]
    [InlineData(59_000, false)]
    public void Restarts_after_an_exit_with_0_do_not_count_but_short_runs_prove_nothing(int activeMs, bool isUp)
    {
        for (var i = 0; i < 5; i++)
        {
            Start(restarts: i);
            Change(Status with { State = UnitState.Inactive, ActiveMs = activeMs });
            Change(Status with { State = UnitState.AutoRestart });
        }

        Start(restarts: 5);
        AssertState(isUp ? ServiceCondition.Up : ServiceCondition.Unknown, null);
        Pass(seconds: 60);
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void The_failure_of_a_timers_job_outlasts_its_next_runs_and_a_reboot_until_a_success()
    {
        Setup = new UnitSetup { HasTimer = true };
        for (var i = 0; i < 4; i++)
        {
            Start();
            Fail();
            Pass(seconds: 10);
        }

        Reboot();
        Start();
        Change(Status with { State = UnitState.Inactive, WasKilled = true });
        Start();
        Change(Status with { State = UnitState.Inactive, Result = "exec-condition" });
        Start();
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);

        Change(Status with { State = UnitState.Inactive });
        AssertState(ServiceCondition.Finished, null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_timers_job_has_failed_until_a_retry_succeeds_but_a_server_has_only_crashed(bool isOneShot)
    {
        Setup = new UnitSetup { HasTimer = true, IsOneShot = isOneShot };
        Crash();
        RestartWeir();
        Pass(seconds: 60);
        Assert.Equal(isOneShot, Finding == HostCheck.UnitFailed);

        Change(Status with { State = UnitState.Inactive, HasJob = true });
        Start();
        Assert.Equal(isOneShot, Finding == HostCheck.UnitFailed);

        Change(Status with { State = UnitState.Inactive });
        AssertState(ServiceCondition.Finished, null);
    }

    [Theory]
    [InlineData("reset")]
    [InlineData("unseen reset")]
    [InlineData("removal")]
    [InlineData("removal of the timer")]
    public void An_operator_can_end_the_failure_of_a_job(string action)
    {
        Setup = new UnitSetup { HasTimer = true };
        Start();
        Fail();
        Pass(seconds: 60);

        switch (action)
        {
            case "reset":
                Change(Status with { State = UnitState.Inactive, Result = UnitFacts.Success });
                break;
            case "unseen reset":
                Status = new UnitFacts(UnitState.Inactive);
                RestartWeir();
                break;
            default:
                Reboot();
                Setup = new UnitSetup { IsRemoved = action == "removal" };
                Send(new UnitSignal.Reconfigured());
                break;
        }

        Assert.Null(Finding);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_failed_dependency_is_a_finding_of_an_enabled_unit(bool isEnabled)
    {
        Setup = new UnitSetup { IsEnabled = isEnabled };
        Start();
        Change(Status with { State = UnitState.Inactive });

        EndJob("dependency");
        RestartWeir();
        Pass(seconds: 60);

        Assert.Equal(isEnabled, Finding == HostCheck.UnitFailed);
    }

    [Fact]
    public void A_failure_from_before_the_first_watch_is_announced_only_when_it_recurs()
    {
        Start();
        Fail();
        Table = new UnitTable(new SystemdRecord());
        RestartWeir();
        RestartWeir();
        Send(new UnitSignal.Reconfigured());
        Pass(seconds: 60);
        AssertState(ServiceCondition.Failed, null);

        Change(new UnitFacts(UnitState.Activating, "another run"));
        Fail();
        Pass(seconds: 60);
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void A_unit_that_nothing_starts_is_missed_from_five_minutes_after_the_boot_for_a_day(
        bool isManual, bool hasLeftEarly, bool isMissed)
    {
        Setup = new UnitSetup { IsManual = isManual };
        Start();
        Table.Record.HasLeftEarly = hasLeftEarly;

        Reboot();
        Pass(seconds: 299);
        Assert.Equal(ServiceTrouble.None, ServiceJudge.Judge(Condition).Trouble);
        Pass(seconds: 1);
        RestartWeir();
        AssertState(isMissed ? ServiceCondition.NotBack : ServiceCondition.Stopped, null);
        Pass(seconds: 86_400);
        AssertState(ServiceCondition.Stopped, null);
    }

    [Theory]
    [InlineData(20, 10, true)]
    [InlineData(20, 21, false)]
    [InlineData(3600, 600, false)]
    public void A_failure_during_the_first_start_is_announced(int uptime, int age, bool isAnnounced)
    {
        Table = new UnitTable(new SystemdRecord()) { NodeStartedAt = Now - uptime * 1000 };
        var failed = new UnitFacts(UnitState.Failed, "run", "exit-code") { ChangedAt = Now - age * 1000 };

        Table.ApplyList([new UnitSnapshot(Name, failed, Setup)], "boot", Now, Now);
        Pass(seconds: 60);

        Assert.Equal(isAnnounced, Finding == HostCheck.UnitFailed);
    }

    [Fact]
    public void A_transient_unit_is_not_watched()
    {
        Setup = new UnitSetup { IsTransient = true };

        Start();
        Fail();

        Assert.Empty(Table.Record.Units);
    }
}
