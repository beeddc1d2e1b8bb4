using Weir.Node.OperatingSystem.Sqlite;

namespace Weir.Node.Tests.Deliver.Spool;

public sealed class SqliteNativeTests
{
    [Fact]
    public void SQLite_is_the_one_that_the_packages_bring_and_not_an_old_one()
    {
        var version = Version.Parse(SqliteNative.Load());

        var loaded = File.ReadLines("/proc/self/maps").Where(line => line.Contains("sqlite3.so")).ToList();
        Assert.True(version >= new Version(3, 50, 4), $"SQLite {version}");
        Assert.NotEmpty(loaded);
        Assert.All(loaded, line => Assert.Contains("libe_sqlite3.so", line));
    }
}
