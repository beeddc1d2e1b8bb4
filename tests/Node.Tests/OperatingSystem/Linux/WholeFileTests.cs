using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class WholeFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-whole-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void A_file_that_a_crash_left_behind_does_not_widen_the_mode_and_is_removed()
    {
        var path = Path.Combine(_folder, "secret");
        File.WriteAllText(path, "old");
        File.WriteAllText(path + ".weir-new", "half of an earlier attempt");
        File.SetUnixFileMode(path + ".weir-new", WholeFile.Private | UnixFileMode.OtherRead);

        WholeFile.Replace(path, "new", WholeFile.Private);

        Assert.Equal(path, Assert.Single(Directory.GetFiles(_folder)));
        Assert.Equal(("new", WholeFile.Private), (File.ReadAllText(path), File.GetUnixFileMode(path)));
    }

    [Fact]
    public void A_file_system_that_cannot_sync_folders_is_skipped_but_other_errors_are_not()
    {
        Assert.Throws<IOException>(() => FolderSync.Sync("/proc"));

        FolderSync.SyncIfSupported("/proc");

        Assert.Throws<IOException>(() => FolderSync.SyncIfSupported(Path.Combine(_folder, "missing")));
    }
}
