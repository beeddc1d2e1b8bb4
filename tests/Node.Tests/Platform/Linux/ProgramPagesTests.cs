using Weir.Node.Platform.Linux;

namespace Weir.Node.Tests.Platform.Linux;

public sealed class ProgramPagesTests
{
    [Fact]
    public void Parts_that_are_as_on_disk_are_found()
    {
        const string maps = """
            00400000-00500000 r--p 00000000 fe:00 247629                     /usr/lib/weir/weir
            Rss:                 900 kB
            Anonymous:             0 kB
            00500000-01500000 r-xp 00100000 fe:00 247629                     /usr/lib/weir/weir
            Anonymous:             0 kB
            01500000-01501000 r--p 01100000 fe:00 247629                     /usr/lib/weir/weir
            Anonymous:             4 kB
            01501000-02000000 rw-p 01101000 fe:00 247629                     /usr/lib/weir/weir
            Anonymous:             0 kB
            7f0000000000-7f0000001000 r-xp 00000000 fe:00 99                 /usr/lib/weir/libe_sqlite3.so
            Anonymous:             0 kB
            7f0000001000-7f0000002000 rw-p 00000000 00:00 0
            Anonymous:             0 kB
            """;

        var found = ProgramPages.Find(maps.Split('\n'), "/usr/lib/weir/weir");

        Assert.Equal([(0x400000, 0x100000), (0x500000, 0x1000000)], found);
    }
}
