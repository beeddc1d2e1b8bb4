using System.Runtime.InteropServices;
using Weir.Node.Sources.Files.Globbing;

namespace Weir.Node.Tests.Sources.Files;

public sealed class DeniedFolderTests : IDisposable
{
    private const int Nobody = 65534;
    private const UnixFileMode Open = (UnixFileMode)0b111_101_101;

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("weir-denied-");
    private readonly string _guarded;

    public DeniedFolderTests()
    {
        _guarded = _root.CreateSubdirectory("guarded/app").Parent!.FullName;
        File.SetUnixFileMode(_root.FullName, Open);
        File.SetUnixFileMode(_guarded, UnixFileMode.None);
    }

    public void Dispose()
    {
        File.SetUnixFileMode(_guarded, Open);
        _root.Delete(recursive: true);
    }

    [Theory]
    [InlineData("guarded/app/*.log", "none", true)]
    [InlineData("guarded/app/a.log", "none", true)]
    [InlineData("guarded/app/*.log", "guarded/**", false)]
    [InlineData("*/app/*.log", "none", false)]
    [InlineData("absent/app/*.log", "none", false)]
    public void A_denied_folder_in_the_fixed_prefix_of_a_glob_is_named(string glob, string excluded, bool isNamed)
    {
        var pattern = GlobPattern.Parse($"{_root.FullName}/{glob}");
        var exclusion = GlobPattern.Parse($"{_root.FullName}/{excluded}");
        GlobWalker walk;

        // Root gives up its file permissions on this thread. For other users the call changes nothing.
        var user = SetFileSystemUser(Nobody);
        try
        {
            walk = GlobWalker.Find(pattern, exclusion).Walk;
        }
        finally
        {
            _ = SetFileSystemUser(user);
        }

        Assert.Equal(isNamed ? [_guarded] : [], walk.Unreadable.Keys.ToArray());
    }

    [DllImport("libc", EntryPoint = "setfsuid")]
    private static extern int SetFileSystemUser(int user);
}
