using Weir.Node.Watch.Alerting.Notifying;
using Weir.Protocol.Cluster;

namespace Weir.Node.Tests.Watch.Alerting;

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

    [Fact]
    public void Resolved_alerts_do_not_displace_a_firing_one()
    {
        var resolved = new AlertRecord { Name = "Broke", ResolvedAt = 1, Annotations = { ["summary"] = "cart" } };
        var firing = new AlertRecord { Name = "Broke", Annotations = { ["summary"] = "database" } };
        var message = new Notification([.. Enumerable.Repeat(resolved, 5), firing], "", 0);

        Assert.Matches("(?s)database.*cart", ChatText.CreateBody(message));
        Assert.Contains("database", ChatText.CreateSummary(message), StringComparison.Ordinal);
    }
}
