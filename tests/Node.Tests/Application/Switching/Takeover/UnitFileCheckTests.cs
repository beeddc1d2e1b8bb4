using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Application.Switching.Takeover;

public sealed class UnitFileCheckTests : CommandTrial
{
    [Theory]
    [InlineData("promtail.service", "etc/systemd/system/promtail.service")]
    [InlineData("alloy@eu.service", "usr/lib/systemd/system/alloy@.service")]
    [Provokes("node.unit_missing")]
    public void A_deleted_or_masked_unit_file_is_a_problem_until_it_is_back(string unit, string file)
    {
        var node = new Installation(InstallationKind.TakenOver) { Unit = Path.GetFileNameWithoutExtension(unit) };
        Assert.Null(UnitFileCheck.Find(Folder.FullName, Installation.Package, new ManualTime()));
        Put($"etc/systemd/system/{unit}.d/weir.conf", "");
        var check = UnitFileCheck.Find(Folder.FullName, node, new ManualTime())!;
        Assert.Equal("node.unit_missing", check.Check().Single().Health.Faults.Single().Code);

        Put(file, "[Service]");
        Assert.Empty(check.Check());

        File.Delete($"{Folder}/etc/systemd/system/{unit}");
        File.CreateSymbolicLink($"{Folder}/etc/systemd/system/{unit}", "/dev/null");
        Assert.Single(check.Check());
    }

    private void Put(string name, string text)
    {
        Folder.CreateSubdirectory(Path.GetDirectoryName(name)!);
        Write(name, text);
    }
}
