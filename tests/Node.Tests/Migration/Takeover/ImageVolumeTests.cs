using Weir.Node.Migration.Takeover;
using Weir.Node.Spool;
using Weir.Node.Tests.Terminal;
using Weir.Support;

namespace Weir.Node.Tests.Migration.Takeover;

public sealed class ImageVolumeTests : CommandTrial
{
    private const string Positions = "/tmp/positions.yaml";

    private string Usual => At("state/weir");

    private string InVolume => At("volume/weir-tmp-positions.yaml");

    [Theory]
    [InlineData(null, true)]
    [InlineData("tmpfs", true)]
    [InlineData("ext4", false)]
    public void A_new_spool_goes_to_the_volume_unless_its_usual_place_outlives_the_container(string? type, bool moves)
    {
        Assert.Equal(new StorageChoice(moves ? InVolume : Usual), Choose(type));
    }

    [Fact]
    public void A_link_to_another_volume_counts_as_that_volume()
    {
        Directory.CreateSymbolicLink(At("link"), Folder.CreateSubdirectory("state").FullName);

        Assert.Equal(new StorageChoice(At("link/weir")), Choose("ext4", usual: At("link/weir")));
    }

    [Fact]
    public void An_existing_spool_stays_in_use_wherever_it_is()
    {
        CreateSpool(InVolume);
        Assert.Equal(new StorageChoice(InVolume), Choose("ext4"));

        CreateSpool(Usual);
        Assert.Equal(new StorageChoice(Usual), Choose(null));
    }

    [Fact]
    public void A_node_that_has_joined_a_fleet_keeps_its_storage()
    {
        Directory.CreateDirectory(Path.Combine(Usual, "cluster"));

        Assert.Equal(new StorageChoice(Usual), Choose(null));
    }

    [Fact]
    [Provokes("node.volume_denied")]
    public void A_denied_volume_is_logged_and_is_a_problem_only_if_it_may_hold_a_backlog()
    {
        var empty = Choose(null, isWritable: false);
        CreateSpool(InVolume);
        var used = Choose(null, isWritable: false);
        CreateSpool(Usual);
        var restarted = Choose(null, isWritable: false);

        Assert.Equal((Usual, "node.volume_denied", true), (empty.Path, empty.Warning?.Code, empty.IsScratch));
        Assert.Equal((Usual, "node.volume_denied", false), (used.Path, used.Warning?.Code, used.IsScratch));
        Assert.Equal((Usual, "node.volume_denied"), (restarted.Path, restarted.Warning?.Code));
    }

    private string At(string name) => Path.Combine(Folder.FullName, name);

    /// <param name="type">The file system that is mounted at the usual place; null for none.</param>
    private StorageChoice Choose(string? type, bool isWritable = true, string? usual = null)
    {
        var volume = Folder.CreateSubdirectory("volume").FullName;
        var state = Folder.CreateSubdirectory("state").FullName;
        List<string> mounts = ["1 0 0:1 / / rw - overlay overlay rw", $"2 1 8:1 /a {volume} rw - ext4 /dev/sda rw"];
        if (type is not null) mounts.Add($"3 1 8:1 /b {state} rw master:1 - {type} /dev/sda rw");
        return new ImageVolume(volume, mounts) { IsWritable = _ => isWritable }
            .Choose(new StorageChoice(usual ?? Usual), Positions);
    }

    private static void CreateSpool(string storage) => File.WriteAllText(
        Path.Combine(Directory.CreateDirectory($"{storage}/spool").FullName, SpoolSchema.FileName), "");
}
