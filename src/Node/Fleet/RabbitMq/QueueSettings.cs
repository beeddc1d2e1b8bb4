using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>The arguments that queues are declared with.</summary>
/// <seealso href="docs/decisions/0017-broker.md"/>
internal static class QueueSettings
{
    /// <summary>The delivery limit of each message, which is so high that no message reaches it. By default, RabbitMQ 4
    /// discards a message after 20 deliveries. -1 means no limit in RabbitMQ 4, but makes 3.x lose a message at the
    /// first requeue. A queue keeps the arguments that it was declared with, so the value must work in all
    /// versions.</summary>
    public const int DeliveriesMax = 1_000_000_000;

    // The queue's consumer timeout: how long a message may stay unacknowledged before the broker considers the consumer
    // stuck. Older brokers ignore it, and use their own setting.
    private static readonly TimeSpan HoldMax = TimeSpan.FromDays(1);

    /// <param name="givenUp">The dead-letter queue for messages that reach the delivery limit, which a policy can
    /// lower.</param>
    public static Dictionary<string, object?> Of(QueueUse use, QueueSizes sizes, string givenUp)
    {
        var settings = GivenUp();
        settings["x-overflow"] = "reject-publish";
        settings["x-max-length-bytes"] = use switch
        {
            QueueUse.Shard => sizes.Shard,
            QueueUse.Parked => sizes.Parked,
            QueueUse.ParkedIndex => QueueSizes.ParkedIndex,
            _ => sizes.DeadLetters,
        };
        settings["x-dead-letter-exchange"] = "";
        settings["x-dead-letter-routing-key"] = givenUp;
        settings["x-dead-letter-strategy"] = "at-least-once"; // a message stays until the dead-letter queue confirms it
        return settings;
    }

    /// <summary>Returns the arguments of the queue that receives the messages which reach a delivery limit in other
    /// queues. It has no size limit, because its messages have nowhere else to go.</summary>
    public static Dictionary<string, object?> GivenUp() => new()
    {
        ["x-queue-type"] = "quorum",
        ["x-single-active-consumer"] = true,
        ["x-consumer-timeout"] = (long)HoldMax.TotalMilliseconds,
        ["x-delivery-limit"] = DeliveriesMax,
    };
}
