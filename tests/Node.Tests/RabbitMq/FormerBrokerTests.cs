using Weir.Node.RabbitMq;
using Weir.Node.Tests.Terminal;
using Weir.Support;

namespace Weir.Node.Tests.RabbitMq;

public sealed class FormerBrokerTests : CommandTrial
{
    private readonly RecordingLog _log = new();

    [Theory]
    [InlineData("epochs")]
    [InlineData("handovers.db")]
    public void Storage_of_a_broker_fleet_warns_until_the_named_file_is_deleted(string name)
    {
        var path = Write(name, "");

        FormerBroker.WarnIfUsed(Folder.FullName, _log);
        File.Delete(path);
        FormerBroker.WarnIfUsed(Folder.FullName, _log);

        var line = Assert.Single(_log.Lines);
        Assert.Matches("^Warn .*lines may remain in the broker.*rabbitmqctl list_queues", line);
        Assert.Contains(path, line);
    }

    [Fact]
    public void Storage_that_never_had_a_broker_does_not_warn()
    {
        Write("spool.db", "");
        Write("node-id", "");

        FormerBroker.WarnIfUsed(Folder.FullName, _log);

        Assert.Empty(_log.Lines);
    }
}
