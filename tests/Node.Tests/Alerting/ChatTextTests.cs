using Weir.Node.Alerting.Notifying;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Alerting;

public sealed class ChatTextTests
{
    [Fact]
    public void A_message_names_the_services_of_the_alerts_that_it_does_not_describe()
    {
        var services = Enumerable.Range(1, 7).Select(i => $"shop-{i}").ToList();
        var alerts = services.ConvertAll(one => new AlertRecord { Name = "Broke", Labels = { ["service"] = one } });

        var body = ChatText.CreateBody(new Notification(alerts, "", 0));

        Assert.All(services, one => Assert.Contains($"service={one}", body, StringComparison.Ordinal));
    }
}
