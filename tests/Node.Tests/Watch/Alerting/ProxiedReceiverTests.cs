using Weir.Node.Watch.Alerting.Notifying;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

public sealed class ProxiedReceiverTests
{
    [Theory]
    [InlineData(true, 502, true)]
    [InlineData(true, 400, false)]
    [InlineData(false, 502, false)]
    public async Task An_error_that_may_be_the_proxys_is_left_to_another_writer(bool hasProxy, int status, bool isLeft)
    {
        using var server = new WebhookSink { Status = status }; // it is its own proxy
        var options = SimulatedFleet.Receiver("webhook") with
        {
            Url = new Secret(server.Url), Http = new() { Proxy = new() { Url = hasProxy ? server.Url : "" } },
        };
        using var client = new ReceiverClient(TimeProvider.System);

        var outcome = await client.SendAsync(
            AlertReceiver.Create(options, [])!, new Notification([new AlertRecord { Name = "Test" }], "", 0), default);

        Assert.Equal($"{status}", outcome.Failure!["status"]);
        Assert.Equal(isLeft, outcome.IsUnreachable);
    }
}
