using Weir.Node.Deliver.Spool;

namespace Weir.Node.Tests.Deliver.Spool;

public sealed class SpoolDefaultsTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_spool_keeps_its_defaults_across_restarts_and_the_loss_of_its_index(bool isUpgraded)
    {
        await using var rig = new SpoolRig();
        rig.Open();
        await rig.CommitAsync(SpoolRig.Fragment(1));
        if (isUpgraded) File.Delete(Path.Combine(rig.Directory, "defaults"));

        await rig.ReopenAsync();
        Assert.Equal(isUpgraded, SpoolDefaults.IsUpgraded(rig.Directory));

        await rig.Spool.DisposeAsync();
        foreach (var file in Directory.GetFiles(rig.Directory, "spool.db*")) File.Delete(file);
        rig.Open();
        Assert.Equal(isUpgraded, SpoolDefaults.IsUpgraded(rig.Directory));
    }

    [Theory]
    [InlineData("lock", false)]
    [InlineData("defaults", true)]
    [InlineData("node-id", true)]
    public async Task Opening_a_spool_without_an_index_does_not_change_its_host_name(string file, bool isShort)
    {
        await using var rig = new SpoolRig();
        Directory.CreateDirectory(rig.Directory);
        File.WriteAllText(Path.Combine(rig.Directory, file), "");
        Assert.Equal(isShort, SpoolDefaults.KeepsShortHostName(rig.Directory));

        rig.Open();

        Assert.Equal(isShort, SpoolDefaults.KeepsShortHostName(rig.Directory));
    }
}
