using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Checks whether a queue has a leader, by publishing a marker message that it must confirm.</summary>
/// <remarks>It uses its own channel, because a channel that waits for a leaderless queue cannot be used or closed for a
/// long time.</remarks>
internal sealed class QueueProbe(BrokerConnection connection, BrokerEvents events, TimeProvider time)
{
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    public async ValueTask<bool> HasLeaderAsync(string queue, CancellationToken cancel)
    {
        while (true)
        {
            var open = await connection.GetAsync(cancel);
            using var late = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            var sending = MarkAsync(open, queue, late.Token);
            var answered = await Task.WhenAny(sending, Task.Delay(BrokerLimits.LeaderlessAfter, time, late.Token));
            await late.CancelAsync();
            cancel.ThrowIfCancellationRequested();
            if (answered == sending)
            {
                if (await sending)
                {
                    events.QueueAnswered(queue);
                    return true;
                }
            }
            else if (open.IsOpen && connection.BlockedBy.Length == 0)
            {
                events.QueueSilent(queue, BrokerLimits.LeaderlessAfter);
                return false;
            }

            await Task.Delay(RetryAfter, time, cancel);
        }
    }

    /// <returns>False if the connection ended, or the wait was cancelled.</returns>
    private static async Task<bool> MarkAsync(IConnection open, string queue, CancellationToken cancel)
    {
        try
        {
            await using var channel = await open.CreateChannelAsync(
                new CreateChannelOptions(
                    publisherConfirmationsEnabled: true, publisherConfirmationTrackingEnabled: true),
                cancel);
            var mark = new BasicProperties { Persistent = true, Type = RabbitMqSession.MarkType };
            await channel.BasicPublishAsync("", queue, mandatory: false, mark, ReadOnlyMemory<byte>.Empty, cancel);
            return true;
        }
        catch (PublishException)
        {
            return true; // a full queue rejects the marker message, which also proves that it has a leader
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault))
        {
            return false;
        }
    }
}
