using System.Diagnostics;
using Weir.Node.Collect.Sources.Files.Reading;
using Weir.Routing.Foundation.Faults;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class FileDenialTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-denial-");

    public void Dispose() => _folder.Delete(recursive: true);

    /// <param name="below">The denied path within the folder. It is not visible, as in a closed folder.</param>
    [Theory]
    [Needs(Need.Root)]
    [InlineData("750", "4321", "", "4321")]
    [InlineData("710", "4321", "", "")]
    [InlineData("710", "4321", "/a/b.log", "4321")]
    [InlineData("700", "4321", "/a/b.log", "")]
    [InlineData("755", "4321", "", "")]
    [InlineData("750", "0", "", "")]
    public void A_group_is_named_only_if_joining_it_removes_the_obstacle(
        string mode, string group, string below, string named)
    {
        Process.Start("chgrp", [group, _folder.FullName]).WaitForExit();
        File.SetUnixFileMode(_folder.FullName, (UnixFileMode)Convert.ToInt32(mode, 8));

        var fault = FileDenial.AddGroup(FileFaults.Denied.Create(), _folder.FullName + below, _ => true);

        Assert.Equal(named, fault["gid"]);
    }
}
