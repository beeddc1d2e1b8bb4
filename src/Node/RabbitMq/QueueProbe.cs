using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.RabbitMq;

/// <summary>Finds out whether a queue has a leader, by a mark that it has to confirm.</summary>
/// <remarks>On a channel of its own: one that waits for such a queue can neither be used nor closed for long.</remarks>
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

    /// <returns>False when the connection ended, or nobody waits any more.</returns>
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
            return true; // a full queue refuses, and so answers
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault))
        {
            return false;
        }
    }
}
