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

        var warnings = FormerBroker.WarnIfUsed(Folder.FullName, _log, default);
        Assert.Contains(Folder.FullName, Assert.Single(warnings()).Health.Message);
        File.Delete(path);

        Assert.Empty(warnings());
        Assert.Matches("^Warn .*lines may remain in RabbitMQ.*rabbitmqctl list_queues", Assert.Single(_log.Lines));
    }

    [Fact]
    public void Storage_that_never_had_a_broker_does_not_warn()
    {
        Write("spool.db", "");
        Write("node-id", "");

        Assert.Empty(FormerBroker.WarnIfUsed(Folder.FullName, _log, default)());
        Assert.Empty(_log.Lines);
    }
}
