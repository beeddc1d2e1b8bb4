using Weir.Node.Collect.Docker;
using Weir.Node.Watch.HostChecks.Containers;
using Weir.Protocol.Cluster;
using Message = Docker.DotNet.Models.Message;

namespace Weir.Node.Tests.Watch.HostChecks;

public sealed class ServiceEventsTests
{
    [Theory]
    [InlineData(7_000_000_000, 7000)]
    [InlineData(0, 9000)]
    public void An_event_has_the_time_of_the_engine_if_that_sends_one(long sentAtNs, long expectedMs)
    {
        var record = new EngineRecord();
        var events = new ServiceEvents(record);
        var message = new Message { TimeNano = sentAtNs };

        events.NoteExit(new ContainerRecord(), new ClassifiedEvent(message, ExitVerdict.Crashed), at: 9000);
        events.NoteRestart(new ContainerRecord(), message, at: 9000);

        Assert.Equal([expectedMs, expectedMs], record.Events.Select(known => known.At));
    }
}
