using Weir.Node.Fleet.RabbitMq;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Tests.Fleet.RabbitMq;

public sealed class QueueSettingsTests
{
    [Theory]
    [InlineData(QueueUse.Shard)]
    [InlineData(QueueUse.Parked)]
    [InlineData(QueueUse.ParkedIndex)]
    [InlineData(QueueUse.DeadLetters)]
    public void Nothing_is_discarded_at_a_delivery_limit(QueueUse use)
    {
        var settings = QueueSettings.Of(use, new QueueSizes(), "lost-and-found");

        Assert.Equal(QueueSettings.DeliveriesMax, settings["x-delivery-limit"]);
        Assert.Equal(("", "lost-and-found", "at-least-once"), (settings["x-dead-letter-exchange"],
            settings["x-dead-letter-routing-key"], settings["x-dead-letter-strategy"]));
    }

    [Fact]
    public void A_full_queue_pushes_back()
    {
        var settings = QueueSettings.Of(QueueUse.Parked, new QueueSizes { Parked = 7 }, "lost-and-found");

        Assert.Equal(("reject-publish", 7L, true, "quorum"), (settings["x-overflow"], settings["x-max-length-bytes"],
            settings["x-single-active-consumer"], settings["x-queue-type"]));
    }

    [Fact]
    public void What_the_broker_gave_up_has_no_bound_and_no_limit_of_its_own()
    {
        var settings = QueueSettings.GivenUp();

        Assert.Equal(QueueSettings.DeliveriesMax, settings["x-delivery-limit"]);
        Assert.False(settings.ContainsKey("x-max-length-bytes"));
    }
}
