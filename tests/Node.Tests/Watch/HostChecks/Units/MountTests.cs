using Tmds.DBus.Protocol;
using Weir.Node.Watch.HostChecks.Units;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.HostChecks.Units;

public sealed class MountTests : UnitLife
{
    public MountTests() : base("archive.mount")
    {
        Setup = ReadSetup("/run/systemd/generator/archive.mount");
        Table.Record.Mounts.Clear();
    }

    [Fact]
    public void A_failed_mount_is_a_finding_from_30_seconds_until_it_is_mounted()
    {
        Fail();
        Pass(seconds: 29);
        RestartWeir();
        AssertState(ServiceCondition.Failed, null);

        Pass(seconds: 1);
        Reboot(new UnitFacts(UnitState.Activating, "next") { HasJob = true });
        AssertState(ServiceCondition.Failed, HostCheck.UnitFailed);
        Assert.Contains("/archive", Reading!.StartError);
        Assert.Empty(Table.Record.Units); // where 0.10.0 would take it for a service

        Start();
        AssertState(ServiceCondition.Up, null);
    }

    [Fact]
    public void A_mount_that_had_failed_before_an_upgrade_is_only_listed()
    {
        Table.Record.KnowsAbsences = false;
        Status = new UnitFacts(UnitState.Failed, "run", "exit-code") { ChangedAt = Now - 600_000 };

        RestartWeir();
        RestartWeir();

        AssertState(ServiceCondition.Failed, null);
    }

    [Fact]
    public void A_mount_without_a_file_is_not_watched()
    {
        Setup = ReadSetup("");

        Fail();

        Assert.Empty(Table.Describe(Now));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_mount_that_is_inactive_is_not_detected(bool hasFailedBefore)
    {
        if (hasFailedBefore) Fail();
        Start();

        Change(Status with { State = UnitState.Inactive });
        EndJob("dependency");
        Pass(seconds: 3600);

        Assert.Null(Finding);
        Assert.Equal(hasFailedBefore, Table.Describe(Now).Count > 0);
    }

    private UnitSetup ReadSetup(string file) => new UnitProperties(new Dictionary<string, VariantValue>
    {
        ["Id"] = Name, ["Where"] = "/archive", ["FragmentPath"] = file, ["UnitFileState"] = "generated",
    }).ReadSetup();
}
