using Weir.Node.Operate.Configuration;

namespace Weir.Node.Tests.Operate.Configuration;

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

        Assert.Equal(expected, SystemLogChoice.Select(_storage.FullName, sendsToOwnStore: true));
    }

    /// <param name="starts">Where each start sends to. The first one has recorded the choice, as every release does.
    /// </param>
    [Theory]
    [InlineData("store", true)]
    [InlineData("store loki loki", true)]
    [InlineData("store fleet", true)]
    [InlineData("loki loki", false)]
    [InlineData("fleet", false)]
    public void The_system_log_leaves_the_node_only_if_it_was_collected_before(string starts, bool isCollected)
    {
        SystemLogChoice.Record(_storage.FullName, Path.Combine(_storage.FullName, "spool"), _ => true);

        var text = "";
        foreach (var start in starts.Split(' '))
        {
            var store = start == "fleet" ? null : "http://store";
            Func<string, string?> environment = name => name == "WEIR_LOKI_URL" && start == "loki" ? "http://l" : null;
            var systemLog = SystemLogChoice.Select(
                _storage.FullName, BuiltInConfiguration.SendsToOwnStore(environment, hasStore: store is not null));
            text = BuiltInConfiguration.Compose(environment, _ => false, store, null, systemLog);
        }

        Assert.Equal(isCollected, text.Contains("\"/var/log/syslog\"", StringComparison.Ordinal));
        Assert.Equal(isCollected, text.Contains("__path_exclude__", StringComparison.Ordinal));
    }
}
