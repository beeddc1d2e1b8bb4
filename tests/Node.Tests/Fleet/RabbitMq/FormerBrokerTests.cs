using Weir.Node.Fleet.RabbitMq;
using Weir.Node.Tests.OperatingSystem.Terminal;
using Weir.Support;

namespace Weir.Node.Tests.Fleet.RabbitMq;

public sealed class FormerBrokerTests : CommandTrial
{
    private readonly RecordingLog _log = new();

    [Theory]
    [InlineData("epochs")]
    [InlineData("handovers.db")]
    [Provokes("broker.abandoned")]
    public void Storage_of_a_broker_fleet_warns_until_the_named_file_is_deleted(string name)
    {
        var path = Write(name, "");

        var warnings = FormerBroker.WarnIfUsed(Folder.FullName, _log, default);
        var fault = Assert.Single(warnings()).Health.Faults[0];
        Assert.Equal(("broker.abandoned", Folder.FullName), (fault.Code, fault.Subject));
        File.Delete(path);

        Assert.Empty(warnings());
        Assert.Contains(fault.Message, Assert.Single(_log.Lines));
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
