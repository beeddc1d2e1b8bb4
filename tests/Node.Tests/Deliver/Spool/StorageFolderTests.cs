using System.Diagnostics;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.Logging;
using Weir.Support;

namespace Weir.Node.Tests.Deliver.Spool;

public sealed class StorageFolderTests : IDisposable
{
    private const UnixFileMode OwnersFile = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode OwnersFolder = OwnersFile | UnixFileMode.UserExecute;
    private const UnixFileMode Readable = OwnersFolder | UnixFileMode.GroupRead | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherExecute;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-storage-");
    private readonly StringWriter _output = new();

    private string Storage => Path.Combine(_folder.FullName, "data");

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void A_new_folder_is_the_users_alone_and_nothing_is_said()
    {
        Prepare();

        Assert.Equal(OwnersFolder, File.GetUnixFileMode(Storage));
        Assert.Equal("", _output.ToString());
    }

    [Fact]
    public void What_an_older_version_left_open_is_closed_and_said_once()
    {
        Make("store.db", "store.db-wal", "spool/spool.db", "spool/segments/0000000001.seg");

        Prepare();
        var said = _output.ToString();
        Prepare();

        Assert.Equal(OwnersFolder, File.GetUnixFileMode(Storage));
        Assert.Equal(OwnersFile, File.GetUnixFileMode(Path.Combine(Storage, "store.db")));
        Assert.Equal(OwnersFile, File.GetUnixFileMode(Path.Combine(Storage, "store.db-wal")));
        Assert.Equal(OwnersFolder, File.GetUnixFileMode(Path.Combine(Storage, "spool/segments")));
        Assert.Equal(OwnersFile, File.GetUnixFileMode(Path.Combine(Storage, "spool/segments/0000000001.seg")));
        Assert.Contains("restricted its permissions", said, StringComparison.Ordinal);
        Assert.Contains("0755", said, StringComparison.Ordinal);
        Assert.Equal(said, _output.ToString());
    }

    [Fact]
    public void A_folder_with_other_things_stays_as_it_is_and_what_is_weirs_is_closed()
    {
        Make("store.db", "spool/spool.db", "notes.txt");

        Prepare();

        Assert.Equal(Readable, File.GetUnixFileMode(Storage));
        Assert.Equal(OwnersFile, File.GetUnixFileMode(Path.Combine(Storage, "store.db")));
        Assert.Equal(OwnersFolder, File.GetUnixFileMode(Path.Combine(Storage, "spool")));
        Assert.NotEqual(OwnersFile, File.GetUnixFileMode(Path.Combine(Storage, "notes.txt")));
        Assert.Contains("a dedicated folder is recommended", _output.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_folder_that_others_write_to_is_refused()
    {
        Make("notes.txt");
        File.SetUnixFileMode(Storage, Readable | UnixFileMode.OtherWrite | UnixFileMode.StickyBit);

        var refused = Assert.Throws<IOException>(Prepare);

        Assert.Contains($"--storage.path={Storage}/weir", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "")]
    [InlineData(true, "belongs to user 12345")]
    [Needs(Need.Root)]
    public void A_folder_of_another_user_is_taken_over_by_root_unless_it_holds_other_things(bool isShared, string error)
    {
        Make(isShared ? "notes.txt" : "store.db");
        Process.Start("chown", ["12345", Storage]).WaitForExit();

        var refused = Record.Exception(Prepare);

        Assert.Contains(error, refused?.Message ?? "", StringComparison.Ordinal);
        Assert.Equal(isShared, refused is IOException);
        Assert.Equal(isShared ? Readable : OwnersFolder, File.GetUnixFileMode(Storage));
    }

    [Fact]
    [Needs(Need.Root)]
    public void A_folder_that_a_running_node_of_another_user_has_is_left_to_it()
    {
        Make("store.db", "spool/lock");
        Process.Start("chown", ["-R", "12345", Storage]).WaitForExit();
        using var running = SpoolLock.Take(Path.Combine(Storage, "spool"));

        var refused = Assert.Throws<SpoolException>(Prepare);

        Assert.Contains("in use by another weir process", refused.Message, StringComparison.Ordinal);
        Assert.Equal(Readable, File.GetUnixFileMode(Storage));
    }

    [Fact]
    [Needs(Need.Root)]
    public void No_remedy_leaves_a_spool_behind()
    {
        Make("notes.txt", "spool/spool.db");
        File.SetUnixFileMode(Storage, Readable | UnixFileMode.OtherWrite);
        var open = Assert.Throws<IOException>(Prepare);
        Process.Start("chown", ["12345", Storage]).WaitForExit();

        var foreign = Assert.Throws<IOException>(Prepare);

        Assert.Contains($"move {Storage}/spool into it", open.Message, StringComparison.Ordinal);
        Assert.EndsWith($"chown -R 0 {Storage}`", foreign.Message, StringComparison.Ordinal);
    }

    private void Prepare() => StorageFolder.Prepare(Storage, new ProcessLog(_output, TimeProvider.System));

    private void Make(params string[] files)
    {
        foreach (var file in files)
        {
            var path = Path.Combine(Storage, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, "");
            File.SetUnixFileMode(path, OwnersFile | UnixFileMode.GroupRead | UnixFileMode.OtherRead);
            for (var folder = Path.GetDirectoryName(path)!; folder != _folder.FullName;
                folder = Path.GetDirectoryName(folder)!) File.SetUnixFileMode(folder, Readable);
        }
    }
}
