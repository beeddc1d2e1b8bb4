using Google.Protobuf;
using Weir.Node.Watch.HostChecks.Model;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

/// <summary>The life of one unit, with the signals in the order of systemd 252.</summary>
public abstract class UnitLife
{
    private int _runs, _boots;

    protected UnitLife(string name = "orders.service")
    {
        Name = name;
        RestartWeir();
    }

    protected string Name { get; }

    /// <inheritdoc cref="UnitSnapshot.Omission"/>
    protected string? Omission { get; set; }

    internal UnitTable Table { get; set; } = new(new SystemdRecord());

    internal UnitFacts Status { get; set; } = new(UnitState.Inactive);

    internal UnitSetup Setup { get; set; } = new() { IsEnabled = true };

    internal long Now { get; private set; } = 1_800_000_000_000;

    internal ServiceCondition Condition => Table.Describe(Now).Single(unit => unit.Name == Name).Condition;

    internal HostCheck? Finding => Reading?.Check;

    internal HostReading? Reading => Table.Judge(Now).Select(unit => unit.FindOutage()).OfType<Outage>()
        .Select(outage => ServiceJudge.CreateReading(outage, Now, isConnected: true))
        .SingleOrDefault(reading => !reading.IsUnknown);

    internal void AssertState(ServiceCondition condition, HostCheck? finding) =>
        Assert.Equal((condition, finding), (Condition, Finding));

    internal void Pass(int seconds) => Now += seconds * 1000L;

    internal void Start(int restarts = 0)
    {
        Change(new UnitFacts(Status.State, $"run {++_runs}") { HasJob = true, Restarts = restarts, StartedAt = Now });
        Change(Status with { State = UnitState.Running, ActiveSince = Now });
        EndJob("done");
    }

    internal void Fail() => Change(Status with { State = UnitState.Failed, Result = "exit-code", ExitCode = 1 });

    internal void Crash(int restarts = 0)
    {
        Start(restarts);
        Fail();
        Change(Status with { State = UnitState.AutoRestart });
    }

    internal void Change(UnitFacts status)
    {
        Status = status;
        Send(new UnitSignal.Changed(Name, status));
    }

    internal void EndJob(string result)
    {
        Send(new UnitSignal.JobEnded(Name, result));
        Change(Status with { HasJob = false });
    }

    internal void Send(UnitSignal signal) =>
        Table.Apply(signal, Table.ListAffected([signal]).ToDictionary(name => name, _ => Setup), Now);

    internal void Reboot(UnitFacts? status = null)
    {
        _boots++;
        Status = status ?? new UnitFacts(UnitState.Inactive);
        RestartWeir();
    }

    internal void RestartWeir()
    {
        Table = new UnitTable(SystemdRecord.Parser.ParseFrom(Table.Record.ToByteArray()));
        var unit = new UnitSnapshot(Name, Status, Setup) { Omission = Status.Run.Length == 0 ? Omission : null };
        Table.ApplyList([unit], $"boot {_boots}", Now, Now);
    }
}
