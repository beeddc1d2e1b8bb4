using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Puts messages into queues for the owner of a shard: one at a time, in order, and only while it
/// certainly owns the shard.</summary>
internal sealed class ShardPublisher(ShardId shard, ShardGate lease, ShardContext context)
{
    /// <summary>Returns when the broker has confirmed the message, however long that takes.</summary>
    /// <param name="write">Creates the message, or returns null if it is no longer needed. Its argument is true if the
    /// message may already be in the queue.</param>
    public async ValueTask SendAsync(string queue, Func<bool, byte[]?> write, CancellationToken cancel)
    {
        for (var refusals = 1; !await TrySendAsync(queue, write, cancel); refusals++)
        {
            if (refusals == 1) context.ShardEvents.ParkingWaits(shard, queue, PublishOutcome.Refused);
            await Task.Delay(ShardLimits.RetryAfter, context.Time, cancel);
        }
    }

    /// <inheritdoc cref="SendAsync"/>
    /// <returns>False if the broker rejected the message, for example because the queue is full.</returns>
    public async ValueTask<bool> TrySendAsync(string queue, Func<bool, byte[]?> write, CancellationToken cancel)
    {
        var isResent = false;
        for (var failures = 0; ;)
        {
            if (!lease.IsHeld)
            {
                await Task.Delay(ShardGate.AskAgainAfter, context.Time, cancel);
                continue;
            }

            if (write(isResent) is not { } message) return true;
            var outcome = await context.Broker.PublishAsync(queue, message, cancel);
            if (outcome == PublishOutcome.Confirmed) return true;
            if (outcome == PublishOutcome.Refused) return false;
            if (++failures == 1) context.ShardEvents.ParkingWaits(shard, queue, outcome);
            isResent |= outcome == PublishOutcome.Unknown;
            await Task.Delay(ShardLimits.RetryAfter, context.Time, cancel);
        }
    }
}
