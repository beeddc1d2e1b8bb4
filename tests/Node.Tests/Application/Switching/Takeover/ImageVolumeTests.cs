using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Deliver.Spool;
using Weir.Node.Tests.Deliver.Spool;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Support;

namespace Weir.Node.Tests.Application.Switching.Takeover;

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
    public void Without_a_better_volume_an_existing_spool_stays_in_use_wherever_it_is()
    {
        CreateSpool(InVolume);
        Assert.Equal(new StorageChoice(InVolume), Choose(null));
        Assert.Equal(new StorageChoice(InVolume), Choose("tmpfs"));
        Assert.Equal(new StorageChoice(InVolume), Choose("ext4", root: $"/volumes/{new string('a', 64)}/_data"));

        CreateSpool(Usual);
        Assert.Equal(new StorageChoice(Usual), Choose(null));
    }

    [Fact]
    public async Task The_storage_moves_to_a_volume_that_is_added_later()
    {
        await UseAsync(InVolume, backlog: 3);
        Directory.CreateDirectory($"{InVolume}/cluster");

        Assert.Equal(new StorageChoice(Usual), Choose("ext4"));
        Assert.Equal(new StorageChoice(Usual), Choose("ext4"));

        Assert.Equal(3, await UseAsync(Usual));
        Assert.True(StorageFolder.HasJoined(Usual));
        Assert.Empty(Directory.GetFileSystemEntries(At("volume")));
    }

    [Fact]
    [Provokes("node.volume_unused")]
    public async Task A_volume_that_is_too_small_is_reported_and_tried_again_at_the_next_start()
    {
        await UseAsync(InVolume, backlog: 3);

        var small = Choose("ext4", free: 1000);

        Assert.Equal((InVolume, "node.volume_unused", false), (small.Path, small.Warning?.Code, small.IsScratch));
        Assert.Empty(Directory.GetFileSystemEntries(Usual));
        Assert.Equal(new StorageChoice(Usual), Choose("ext4"));
        Assert.Equal(3, await UseAsync(Usual));
    }

    [Fact]
    public async Task An_outdated_spool_without_a_backlog_is_replaced()
    {
        await UseAsync(Usual, daysAgo: 1);
        await UseAsync(InVolume, backlog: 3);

        Assert.Equal(new StorageChoice(Usual), Choose("ext4"));
        Assert.Equal(3, await UseAsync(Usual));
    }

    [Theory]
    [Provokes("node.backlog_left")]
    [InlineData(2, 1, 3, "node.backlog_left")]
    [InlineData(0, -1, 3, "node.backlog_left")]
    [InlineData(2, 1, 0, null)]
    public async Task A_newer_spool_or_one_with_a_backlog_is_kept(int own, int daysAgo, int left, string? code)
    {
        await UseAsync(Usual, own, daysAgo);
        await UseAsync(InVolume, left);

        var choice = Choose("ext4");

        Assert.Equal((Usual, code), (choice.Path, choice.Warning?.Code));
        Assert.Equal((own, left), (await UseAsync(Usual), await UseAsync(InVolume)));
    }

    [Fact]
    public async Task A_volume_that_another_container_uses_is_left_alone()
    {
        await UseAsync(Usual, daysAgo: 1);
        await UseAsync(InVolume, backlog: 3);
        using var running = SpoolLock.Take($"{Usual}/spool");

        var choice = Choose("ext4");

        Assert.Equal((InVolume, "node.volume_unused"), (choice.Path, choice.Warning?.Code));
    }

    [Fact]
    public async Task A_membership_in_the_volume_is_not_overwritten()
    {
        await UseAsync(InVolume);
        Directory.CreateDirectory($"{InVolume}/cluster");
        Directory.CreateDirectory($"{Usual}/cluster");

        var choice = Choose("ext4");

        Assert.Equal((InVolume, "node.volume_unused"), (choice.Path, choice.Warning?.Code));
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
    private StorageChoice Choose(
        string? type, bool isWritable = true, string? usual = null, string root = "/b", long free = long.MaxValue)
    {
        var volume = Folder.CreateSubdirectory("volume").FullName;
        var state = Folder.CreateSubdirectory("state").FullName;
        List<string> mounts = ["1 0 0:1 / / rw - overlay overlay rw", $"2 1 8:1 /a {volume} rw - ext4 /dev/sda rw"];
        if (type is not null) mounts.Add($"3 1 8:1 {root} {state} rw master:1 - {type} /dev/sda rw");
        var image = new ImageVolume(volume, mounts)
        {
            IsWritable = _ => isWritable,
            CreateMove = (source, target) => new StorageMove(source, target) { MeasureFree = _ => free },
        };
        return image.Choose(new StorageChoice(usual ?? Usual), Positions, new RecordedLog());
    }

    private static async Task<int> UseAsync(string storage, int backlog = 0, int daysAgo = 0)
    {
        var waiting = await StorageMoveTests.UseAsync(storage, backlog);
        var segments = $"{storage}/spool/segments";
        Directory.SetLastWriteTimeUtc(segments, Directory.GetLastWriteTimeUtc(segments).AddDays(-daysAgo));
        return waiting;
    }

    private static void CreateSpool(string storage) => File.WriteAllText(
        Path.Combine(Directory.CreateDirectory($"{storage}/spool").FullName, SpoolSchema.FileName), "");
}
