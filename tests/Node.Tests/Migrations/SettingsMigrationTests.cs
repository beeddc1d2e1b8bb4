using System.IO.Compression;
using Weir.Node.Deliver.Spool;
using Weir.Node.Tests.Deliver.Spool;
using Weir.Support;

namespace Weir.Node.Tests.Migrations;

public sealed class SettingsMigrationTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-settings-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("f025006", true, true)] // the first release
    [InlineData("b94b4d8", true, true)]
    [InlineData("a3e88b7", true, false)] // 0.9.0
    [InlineData("1f27cbc", true, false)] // 0.10.0
    [InlineData("b33442f", false, false)] // 0.11.0
    [InlineData("26b70f7", false, false)] // 0.12.0
    public async Task The_labels_of_a_release_stay_through_restarts_and_the_loss_of_the_index(
        string release, bool isShort, bool omitsGeoIp)
    {
        await using var rig = await ExtractAsync(release);
        Assert.Equal((isShort, omitsGeoIp), ReadLabels(rig));

        rig.Open();
        await rig.Spool.DisposeAsync();
        foreach (var name in (string[])["defaults", "full-host-name"]) File.Delete(Path.Combine(rig.Directory, name));
        Assert.Equal((isShort, omitsGeoIp), ReadLabels(rig));

        DeleteIndex(rig);
        rig.Open();
        Assert.Equal((isShort, omitsGeoIp), ReadLabels(rig));
    }

    [Fact]
    public async Task A_new_spool_has_no_settings_through_restarts_and_the_loss_of_its_index()
    {
        await using var rig = new SpoolRig();
        Assert.Equal((false, false), ReadLabels(rig));
        rig.Open();
        await rig.CommitAsync(SpoolRig.Fragment(1));
        await rig.Spool.DisposeAsync();
        rig.Execute("INSERT INTO positions VALUES ('loki.write.x', 'endpoint a', 0, 'loki/')");

        rig.Open();
        await rig.Spool.DisposeAsync();
        DeleteIndex(rig);
        rig.Open();

        Assert.Equal("1\n", await File.ReadAllTextAsync(Path.Combine(rig.Directory, "settings")));
        Assert.Equal((false, false), ReadLabels(rig));
    }

    [Fact]
    public async Task An_index_that_is_lost_before_the_upgrade_changes_no_label()
    {
        await using var rig = await ExtractAsync("b94b4d8");
        DeleteIndex(rig);
        Assert.Equal((true, true), ReadLabels(rig));

        rig.Open();

        Assert.Equal((true, true), ReadLabels(rig));
    }

    [Theory]
    [InlineData("lock", false)]
    [InlineData("defaults", true)]
    [InlineData("node-id", true)]
    public async Task Opening_a_spool_without_an_index_does_not_change_its_host_name(string file, bool isShort)
    {
        await using var rig = new SpoolRig();
        await File.WriteAllTextAsync(Path.Combine(rig.Directory, file), "");
        Assert.Equal((isShort, false), ReadLabels(rig));

        rig.Open();

        Assert.Equal((isShort, false), ReadLabels(rig));
    }

    [Theory]
    [InlineData("a3e88b7", 4)] // 0.9.0 has three tenants at one endpoint, and the store
    [InlineData("1f27cbc", 0)]
    [InlineData("26b70f7", 0)]
    public async Task Only_endpoints_that_were_used_without_a_test_are_exempt(string release, int count)
    {
        await using var rig = await ExtractAsync(release);
        rig.Open();
        await rig.Spool.DisposeAsync();
        rig.Execute("INSERT INTO positions VALUES ('loki.write.later', 'endpoint a', 0, 'loki/')");

        rig.Open();

        var exempt = SpoolSettings.Read(rig.Directory).ExemptEndpoints;
        Assert.Equal(count, exempt.Count);
        Assert.Equal(count > 0, exempt.Any(endpoint => endpoint.Destination == "loki.write.sink"
            && endpoint.Address.EndsWith("/loki/api/v1/push#waiting", StringComparison.Ordinal)));
    }

    [Fact]
    [Needs(Need.Root)]
    public async Task A_full_disk_postpones_the_migration_and_changes_no_label()
    {
        using var disk = new TinyDisk(mebibytes: 32);
        await using var rig = new SpoolRig(Path.Combine(disk.Path, "spool"));
        var settings = Path.Combine(rig.Directory, "settings");
        rig.Open();
        await rig.Spool.DisposeAsync();
        File.Delete(settings);
        disk.Fill();

        rig.Open();
        Assert.False(File.Exists(settings));
        Assert.Equal((true, true), ReadLabels(rig));

        disk.Free();
        await rig.ReopenAsync();
        Assert.True(File.Exists(settings));
        Assert.Equal((true, true), ReadLabels(rig));
    }

    private static (bool IsShort, bool OmitsGeoIp) ReadLabels(SpoolRig rig)
    {
        var settings = SpoolSettings.Read(rig.Directory);
        return (settings.HasShortHostName, settings.OmitsGeoIpLabels);
    }

    private static void DeleteIndex(SpoolRig rig)
    {
        foreach (var file in Directory.GetFiles(rig.Directory, "spool.db*")) File.Delete(file);
    }

    private async Task<SpoolRig> ExtractAsync(string release)
    {
        var archive = Path.Combine(Repository.Root, $"tests/EndToEnd.Tests/Releases/storage/{release}.zip");
        await ZipFile.ExtractToDirectoryAsync(archive, _folder.FullName);
        return new SpoolRig(Path.Combine(_folder.FullName, "data", "spool"));
    }
}
