using Weir.Routing.Foundation.Ports;

namespace Weir.Node.RabbitMq;

/// <summary>The arguments that queues are declared with.</summary>
/// <seealso href="docs/decisions/0017-broker.md"/>
internal static class QueueSettings
{
    /// <summary>Deliveries of one message. RabbitMQ 4 discards a message after 20 unless the queue says otherwise, and
    /// a queue keeps what it was declared with. -1 would mean no limit there, and a loss at the first return in 3.x: a
    /// number that nothing reaches means the same in all versions.</summary>
    public const int DeliveriesMax = 1_000_000_000;

    // Newer brokers take a consumer that holds a message this long for stuck; older ones know only their own setting.
    private static readonly TimeSpan HoldMax = TimeSpan.FromDays(1);

    /// <param name="givenUp">The queue that gets what the broker would discard at a delivery limit, which a policy can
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
        settings["x-dead-letter-strategy"] = "at-least-once"; // the queue keeps it until the other one has it
        return settings;
    }

    /// <summary>Of the queue that gets what others give up: without bound, for its messages have no other
    /// place.</summary>
    public static Dictionary<string, object?> GivenUp() => new()
    {
        ["x-queue-type"] = "quorum",
        ["x-single-active-consumer"] = true,
        ["x-consumer-timeout"] = (long)HoldMax.TotalMilliseconds,
        ["x-delivery-limit"] = DeliveriesMax,
    };
}
