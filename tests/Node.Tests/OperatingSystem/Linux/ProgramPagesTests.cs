using Weir.Node.OperatingSystem.Linux;

namespace Weir.Node.Tests.OperatingSystem.Linux;

public sealed class ProgramPagesTests
{
    [Fact]
    public void Parts_that_are_as_on_disk_are_found_unless_their_library_is_loading_or_can_be_unloaded()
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
            70000000-70001000 r-xp 00000000 fe:00 99                 /usr/lib/weir/libe_sqlite3.so
            Anonymous:             0 kB
            70001000-70002000 rw-p 00000000 00:00 0
            Anonymous:             0 kB
            70002000-70003000 r-xp 00000000 fe:00 97                 /usr/lib/libcrypto.so.3
            Anonymous:             0 kB
            70003000-70004000 rw-p 00001000 fe:00 97                 /usr/lib/libcrypto.so.3
            Anonymous:             4 kB
            70004000-70005000 r-xp 00000000 fe:00 96                 /usr/lib/ossl-modules/legacy.so
            Anonymous:             0 kB
            70005000-70006000 rw-p 00001000 fe:00 96                 /usr/lib/ossl-modules/legacy.so
            Anonymous:             4 kB
            """;

        var found = ProgramPages.Find(maps.Split('\n'), "/usr/lib/weir/weir");

        Assert.Equal([(0x400000, 0x100000), (0x500000, 0x1000000), (0x70002000, 0x1000)], found);
    }

    [Fact]
    public void Unchanged_parts_of_an_assembly_are_found_once_it_is_loaded()
    {
        const string maps = """
            70000000-70001000 r--s 00000000 fe:00 11                 /usr/lib/weir-writer/Akka.dll
            Anonymous:             0 kB
            70001000-70002000 r--p 00000000 fe:00 11                 /usr/lib/weir-writer/Akka.dll
            Anonymous:             4 kB
            70002000-70004000 r-xp 00001000 fe:00 11                 /usr/lib/weir-writer/Akka.dll
            Anonymous:             0 kB
            70004000-70005000 rw-p 00003000 fe:00 11                 /usr/lib/weir-writer/Akka.dll
            Anonymous:             0 kB
            70005000-70006000 r-xp 00001000 fe:00 12                 /usr/lib/weir-writer/Npgsql.dll
            Anonymous:             0 kB
            """;

        var found = ProgramPages.Find(
            maps.Split('\n'), "/usr/lib/weir-writer/weir", assemblies: ["/usr/lib/weir-writer/Akka.dll"]);

        Assert.Equal([(0x70000000, 0x1000), (0x70002000, 0x2000)], found);
    }
}
