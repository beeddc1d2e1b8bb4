using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Deliver.Spool;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Support;

namespace Weir.Node.Tests.Application.Switching.Takeover;

public sealed class PromtailStorageTests : CommandTrial
{
    [Theory]
    [InlineData("tmp/positions.yaml", "STATE_DIRECTORY")]
    [InlineData("tmp/promtail/positions.yaml", "STATE_DIRECTORY")]
    [InlineData("tmp/positions.yaml", "XDG_STATE_HOME")]
    public void A_new_spool_avoids_a_temporary_folder(string positions, string variable)
    {
        var choice = Choose(positions, variable);

        Assert.Equal((At("state"), null), (Path.GetDirectoryName(choice.Path), choice.Warning));
        Assert.NotEqual(choice, Choose("tmp/other.yaml", variable));
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task An_existing_spool_there_stays_in_use_with_a_remedy_that_works()
    {
        await CreateSpoolAsync("tmp/weir", "tmp/positions.yaml");

        var before = Choose("tmp/positions.yaml");
        var move = before.Warning!.Remedy.Split('`')[1].Split(' ');
        Directory.Move(move[2], move[3]);

        Assert.Equal((At("tmp/weir"), false), (before.Path, before.IsScratch));
        Assert.Equal(new StorageChoice(move[3]), Choose("tmp/positions.yaml"));
    }

    [Fact]
    [Provokes("node.temporary_storage")]
    public void Without_a_usable_state_directory_there_is_a_warning()
    {
        Write("state", "a file");

        var choice = Choose("tmp/positions.yaml");

        Assert.Equal(At("tmp/weir"), choice.Path);
        Assert.Equal(("node.temporary_storage", ""), (choice.Warning?.Code, choice.Warning?["durable"]));
    }

    [Fact]
    public void The_volume_of_a_container_is_not_temporary() =>
        Assert.Equal(new StorageChoice(At("tmp/weir")), Choose("tmp/positions.yaml", "XDG_STATE_HOME", At("tmp")));

    [Fact]
    public async Task Two_positions_files_in_one_folder_never_share_a_spool()
    {
        Assert.Equal(new StorageChoice(At("tmp2/weir")), Choose("tmp2/positions.yaml"));
        Assert.Equal(At("tmp2/weir-b.yaml"), Choose("tmp2/b.yaml").Path);

        await CreateSpoolAsync("tmp2/weir", "tmp2/b.yaml"); // as earlier releases did

        Assert.Equal(At("tmp2/weir"), Choose("tmp2/b.yaml").Path);
        Assert.Equal(At("tmp2/weir-positions.yaml"), Choose("tmp2/positions.yaml").Path);
    }

    [Fact]
    public async Task A_renamed_positions_file_keeps_its_spool()
    {
        Write("a.yaml", "positions: {}");
        await CreateSpoolAsync("weir", "a.yaml");

        File.Move(At("a.yaml"), At("b.yaml"));

        Assert.Equal(At("weir"), Choose("b.yaml").Path);
    }

    private string At(string name) => Path.Combine(Folder.FullName, name);

    private StorageChoice Choose(string positions, string variable = "STATE_DIRECTORY", params string[] volumes) =>
        new PromtailStorage(name => name == variable ? At("state") : null)
        {
            TemporaryFolders = [At("tmp")], ListVolumes = () => volumes,
        }.Choose(At(positions));

    private Task CreateSpoolAsync(string storage, string positions)
    {
        var spool = Folder.CreateSubdirectory($"{storage}/spool").FullName;
        Write(Path.Combine(spool, SpoolSchema.FileName), "");
        return SeenPositions.WriteAsync(spool, [At(positions)]);
    }
}
