using Google.Protobuf;
using Weir.Node.HostChecks.Model;
using Weir.Node.HostChecks.Units;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.HostChecks.Units;

/// <summary>The life of one unit, with the signals in the order of systemd 252.</summary>
public sealed class UnitTableTests
{
    private const string Name = "orders.service";

    private UnitTable _table = new(new SystemdRecord());
    private UnitFacts _status = new(UnitState.Inactive);
    private UnitSetup _setup = new() { IsEnabled = true };
    private long _now = 1_800_000_000_000;
    private int _runs, _boots;

    public UnitTableTests() => RestartWeir();

    private ServiceCondition Condition => _table.Judge(_now).Single().Describe().Condition;

    private HostCheck? Finding => _table.Judge(_now).Select(unit => unit.FindOutage()).OfType<Outage>()
        .Select(outage => ServiceJudge.CreateReading(outage, _now, isConnected: true)!)
        .SingleOrDefault(reading => !reading.IsUnknown)?.Check;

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
        Change(_status with { State = UnitState.Failed, Result = "exit-code", ExitCode = 143, HasJob = true });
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
        _status = _status with { State = UnitState.Failed, Result = result, HasExitedWhileStopping = wasStopping };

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
        Change(_status with { State = UnitState.Inactive, HasJob = true });
        Change(_status with { State = UnitState.Failed });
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

        Change(_status with { State = UnitState.Inactive, HasJob = true });
        EndJob("done");

        AssertState(ServiceCondition.Stopped, null);
    }

    [Fact]
    public void Restarts_after_an_exit_with_0_do_not_count()
    {
        for (var i = 0; i < 5; i++)
        {
            Start();
            Change(_status with { State = UnitState.Inactive });
            Change(_status with { State = UnitState.AutoRestart });
        }

        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void The_failure_of_a_timers_job_outlasts_its_next_runs_and_a_reboot_until_a_success()
    {
        _setup = new UnitSetup { HasTimer = true };
        for (var i = 0; i < 4; i++)
        {
            Start();
            Fail();
            Pass(seconds: 10);
        }

        Reboot();
        Start();
        Change(_status with { State = UnitState.Inactive, WasKilled = true });
        Start();
        Change(_status with { State = UnitState.Inactive, Result = "exec-condition" });
        Start();
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);

        Change(_status with { State = UnitState.Inactive });
        AssertState(ServiceCondition.Finished, null);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_timers_job_has_failed_until_a_retry_succeeds_but_a_server_has_only_crashed(bool isOneShot)
    {
        _setup = new UnitSetup { HasTimer = true, IsOneShot = isOneShot };
        Crash();
        RestartWeir();
        Pass(seconds: 60);
        Assert.Equal(isOneShot, Finding == HostCheck.UnitFailed);

        Change(_status with { State = UnitState.Inactive, HasJob = true });
        Start();
        Assert.Equal(isOneShot, Finding == HostCheck.UnitFailed);

        Change(_status with { State = UnitState.Inactive });
        AssertState(ServiceCondition.Finished, null);
    }

    [Theory]
    [InlineData("reset")]
    [InlineData("unseen reset")]
    [InlineData("removal")]
    [InlineData("removal of the timer")]
    public void An_operator_can_end_the_failure_of_a_job(string action)
    {
        _setup = new UnitSetup { HasTimer = true };
        Start();
        Fail();
        Pass(seconds: 60);

        switch (action)
        {
            case "reset":
                Change(_status with { State = UnitState.Inactive, Result = UnitFacts.Success });
                break;
            case "unseen reset":
                _status = new UnitFacts(UnitState.Inactive);
                RestartWeir();
                break;
            default:
                Reboot();
                _setup = new UnitSetup { IsRemoved = action == "removal" };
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
        _setup = new UnitSetup { IsEnabled = isEnabled };
        Start();
        Change(_status with { State = UnitState.Inactive });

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
        _table = new UnitTable(new SystemdRecord());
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
        _setup = new UnitSetup { IsManual = isManual };
        Start();
        _table.Record.HasLeftEarly = hasLeftEarly;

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
        _table = new UnitTable(new SystemdRecord()) { NodeStartedAt = _now - uptime * 1000 };
        var failed = new UnitFacts(UnitState.Failed, "run", "exit-code") { ChangedAt = _now - age * 1000 };

        _table.ApplyList([new UnitSnapshot(Name, failed, _setup)], "boot", _now, _now);
        Pass(seconds: 60);

        Assert.Equal(isAnnounced, Finding == HostCheck.UnitFailed);
    }

    [Fact]
    public void A_transient_unit_is_not_watched()
    {
        _setup = new UnitSetup { IsTransient = true };

        Start();
        Fail();

        Assert.Empty(_table.Record.Units);
    }

    private void AssertState(ServiceCondition condition, HostCheck? finding) =>
        Assert.Equal((condition, finding), (Condition, Finding));

    private void Pass(int seconds) => _now += seconds * 1000L;

    private void Start()
    {
        Change(new UnitFacts(_status.State, $"run {++_runs}") { HasJob = true });
        Change(_status with { State = UnitState.Running });
        EndJob("done");
    }

    private void Fail() => Change(_status with { State = UnitState.Failed, Result = "exit-code", ExitCode = 1 });

    private void Crash()
    {
        Start();
        Fail();
        Change(_status with { State = UnitState.AutoRestart });
    }

    private void Change(UnitFacts status)
    {
        _status = status;
        Send(new UnitSignal.Changed(Name, status));
    }

    private void EndJob(string result)
    {
        Send(new UnitSignal.JobEnded(Name, result));
        Change(_status with { HasJob = false });
    }

    private void Send(UnitSignal signal) =>
        _table.Apply(signal, _table.ListAffected([signal]).ToDictionary(name => name, _ => _setup), _now);

    private void Reboot()
    {
        _boots++;
        _status = new UnitFacts(UnitState.Inactive);
        RestartWeir();
    }

    private void RestartWeir()
    {
        _table = new UnitTable(SystemdRecord.Parser.ParseFrom(_table.Record.ToByteArray()));
        _table.ApplyList([new UnitSnapshot(Name, _status, _setup)], $"boot {_boots}", _now, _now);
    }
}
