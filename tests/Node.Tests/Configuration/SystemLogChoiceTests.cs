using Weir.Node.Configuration;

namespace Weir.Node.Tests.Configuration;

public sealed class SystemLogChoiceTests : IDisposable
{
    private readonly DirectoryInfo _storage = Directory.CreateTempSubdirectory("weir-syslog-");

    public void Dispose() => _storage.Delete(recursive: true);

    [Theory]
    [InlineData("/var/log/syslog /var/log/messages", "/var/log/syslog")]
    [InlineData("/var/log/messages", "/var/log/messages")]
    [InlineData("", null)]
    public void Only_the_first_start_chooses_a_system_log(string readable, string? expected)
    {
        var spool = Path.Combine(_storage.FullName, "spool");

        SystemLogChoice.Record(_storage.FullName, spool, path => readable.Split(' ').Contains(path));
        Directory.CreateDirectory(spool);
        SystemLogChoice.Record(_storage.FullName, spool, _ => true);

        Assert.Equal(expected, SystemLogChoice.Read(_storage.FullName));
    }

    [Theory]
    [InlineData("http://store", null, true)]
    [InlineData("http://store", "http://loki", false)]
    [InlineData(null, null, false)]
    public void Syslog_replaces_its_copies_only_for_the_embedded_store(string? store, string? loki, bool isCollected)
    {
        var text = BuiltInConfiguration.Compose(
            name => name == "WEIR_LOKI_URL" ? loki : null, _ => false, store, null, SystemLogChoice.Syslog);

        Assert.Equal(isCollected, text.Contains("\"/var/log/syslog\"", StringComparison.Ordinal));
        Assert.Equal(isCollected, text.Contains("__path_exclude__", StringComparison.Ordinal));
    }
}
