using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

/// <summary>Units that do not work although systemd does not call them failed, and the opposite.</summary>
public sealed class UnitOutcomeTests : UnitLife
{
    [Theory]
    [InlineData(69, false)]
    [InlineData(70, true)]
    public void A_long_wait_for_a_restart_is_a_finding_until_the_unit_stays_up(int seconds, bool isFinding)
    {
        HostCheck? finding = isFinding ? HostCheck.UnitFailed : null;
        Crash();
        Pass(seconds);
        AssertState(ServiceCondition.Crashed, finding);

        Start(restarts: 1);
        Pass(seconds: 599);
        RestartWeir();
        AssertState(ServiceCondition.Up, finding);

        Pass(seconds: 1);
        Assert.Null(Finding);
        Change(Status with { State = UnitState.AutoRestart, Result = "signal", ActiveMs = 600_000 });
        Assert.Null(Finding);
    }

    [Fact]
    public void A_crash_loop_replaces_the_finding_of_a_wait_and_leaves_none_behind()
    {
        for (var i = 0; i < 3; i++)
        {
            Crash(restarts: i);
            Pass(seconds: 90);
            Assert.Equal(i < 2 ? HostCheck.UnitFailed : HostCheck.UnitCrashes, Finding);
        }

        Start(restarts: 3);
        Pass(seconds: 510);
        AssertState(ServiceCondition.Up, null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_crash_loop_quotes_its_last_two_runs_but_none_before_a_requested_start(bool wasRequested)
    {
        Crash();
        Pass(seconds: 10);
        var previousAt = Now;
        Crash(restarts: 1);
        Pass(seconds: 10);
        var startedAt = wasRequested ? Now : previousAt;
        Start(restarts: wasRequested ? 0 : 2);
        Pass(seconds: 5);
        Fail();
        // The wait for the restart moves systemd's time of the start.
        Change(Status with { State = UnitState.AutoRestart, StartedAt = Now });
        Start(restarts: 3);
        RestartWeir();

        Assert.Equal((startedAt, Now), (Reading!.RunStartedAt, Reading.RunEndedAt));
    }

    [Fact]
    public void Starts_that_keep_timing_out_share_one_clock()
    {
        for (var i = 0; i < 3; i++)
        {
            Assert.Null(Finding);
            Change(new UnitFacts(UnitState.Activating, $"slow {i}") { HasJob = true });
            Pass(seconds: 400);
            Change(Status with { State = UnitState.Deactivating, Result = "timeout" });
            Change(Status with { State = UnitState.Failed });
            EndJob("failed");
            Change(Status with { State = UnitState.AutoRestart });
        }

        Assert.Equal(HostCheck.UnitFailed, Finding);
    }

    [Theory]
    [InlineData(2, "RecentlyCrashed")]
    [InlineData(1, "Up")]
    [InlineData(0, "Up")]
    public void A_crash_fails_the_check_only_after_an_automatic_restart(int restarts, string condition)
    {
        Crash(restarts: 1);
        Start(restarts);
        RestartWeir();

        Assert.Equal(condition, Condition.ToString());
    }

    [Theory]
    [InlineData("timeout", 8000, true)]
    [InlineData("oom-kill", 10, true)]
    [InlineData("watchdog", 10, true)]
    [InlineData("timeout", 10, false)]
    [InlineData("exit-code", 10, false)]
    public void An_end_that_systemd_has_forced_is_a_failure(string result, int activeMs, bool isFailure)
    {
        Setup = Setup with { RuntimeMsMax = 8000 };
        foreach (var isSeen in new[] { true, false })
        {
            Start();
            Status = Terminate(result, activeMs);
            if (isSeen) Change(Status);
            RestartWeir();
            Pass(seconds: 30);

            Assert.Equal(isFailure, Finding == HostCheck.UnitFailed);
        }
    }

    [Fact]
    public void Recycling_by_a_time_limit_is_no_crash()
    {
        Setup = Setup with { RuntimeMsMax = 8000, RestartsAlways = true };
        for (var i = 0; i < 4; i++)
        {
            Start(restarts: i);
            Change(Terminate("timeout", 8000));
            Change(Status with { State = UnitState.AutoRestart });
            Pass(seconds: 80);
            AssertState(ServiceCondition.Up, null);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_stop_is_a_failure_if_a_dependency_has_caused_it(bool isLost)
    {
        Start();
        Setup = Setup with { HasLostDependency = isLost };
        Change(Status with { State = UnitState.Deactivating, HasJob = true });
        Setup = Setup with { HasLostDependency = false };
        Change(Status with { State = UnitState.Inactive });
        EndJob("done");
        RestartWeir();
        Pass(seconds: 30);
        Assert.Equal(isLost, Finding == HostCheck.UnitFailed);

        Start();
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void An_idle_service_is_judged_by_its_socket()
    {
        ChangeSocket(new TriggerFacts("orders.socket", new UnitFacts(UnitState.Failed)));
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);
        ChangeSocket(new TriggerFacts("orders.socket", new UnitFacts(UnitState.Running)));
        AssertState(ServiceCondition.Up, null);
        ChangeSocket(null);
        AssertState(ServiceCondition.Stopped, null);

        void ChangeSocket(TriggerFacts? socket)
        {
            Setup = Setup with { Trigger = socket };
            Send(new UnitSignal.TriggerChanged("orders.socket", [Name]));
            Pass(seconds: 30);
            RestartWeir();
        }
    }

    [Theory]
    [InlineData("orders@", "Running", "Up")]
    [InlineData("orders@", "Running Inactive", "Up")]
    [InlineData("orders@", "Running Failed", "PartDown")]
    [InlineData("orders@", "Activating", "Starting")]
    [InlineData("orders@", "Inactive", "Stopped")]
    [InlineData("other", "Inactive", "Up")]
    public void A_unit_that_has_exited_is_judged_with_its_parts(string prefix, string states, string condition)
    {
        Change(new UnitFacts(UnitState.Exited));
        Setup = new UnitSetup { PartOf = [Name] };

        foreach (var state in states.Split(' '))
            Send(new UnitSignal.Changed($"{prefix}{state}.service", new UnitFacts(Enum.Parse<UnitState>(state))));

        Assert.Equal(condition, Condition.ToString());
    }

    [Fact]
    public void A_success_ends_the_failure_of_a_job_if_the_signals_lack_its_invocation()
    {
        Run("first", UnitState.Failed, "exit-code");
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);
        Run("second", UnitState.Inactive, UnitFacts.Success);
        AssertState(ServiceCondition.Finished, null);

        void Run(string run, UnitState end, string result)
        {
            Setup = new UnitSetup { HasTimer = true, Run = run };
            Change(new UnitFacts(UnitState.Activating) { LacksRun = true });
            Change(Status with { State = end, Result = result });
            Pass(seconds: 30);
        }
    }

    [Fact]
    public void A_unit_is_described_with_its_aliases_and_its_missing_program()
    {
        Setup = Setup with { Names = [Name, "shop.service"], FailedProgram = "/srv/gunicorn" };
        Fail();

        var unit = Assert.Single(Table.Describe(Now));

        Assert.Equal(["orders", "shop.service", "shop"], unit.Aliases);
        Assert.Contains("/srv/gunicorn", unit.Cause);
    }

    [Theory]
    [InlineData("", "", "Finished")]
    [InlineData("bad-setting", "", "Unknown")]
    [InlineData("", "bad-setting", "Failed")]
    public void A_reload_can_break_a_job_or_its_timer(string ofJob, string ofTimer, string condition)
    {
        Setup = new UnitSetup { HasTimer = true };
        Start();
        Change(Status with { State = UnitState.Inactive });

        var timer = ofTimer.Length > 0 ? new TriggerFacts("orders.timer", new(UnitState.Running), ofTimer) : null;
        Setup = Setup with { LoadError = ofJob, Trigger = timer };
        Send(new UnitSignal.Reconfigured(IsReload: true));
        Pass(seconds: 30);

        AssertState(Enum.Parse<ServiceCondition>(condition), timer is null ? null : HostCheck.UnitFailed);
    }

    private UnitFacts Terminate(string result, int activeMs) => Status with
    {
        State = UnitState.Failed, Result = result, ExitCode = 143, HasExitedWhileStopping = true, ActiveMs = activeMs,
    };
}
