using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Republishes the messages that the broker has dead-lettered at a delivery limit. Weir sets no effective
/// limit, but a policy may.</summary>
/// <param name="returnOf">Maps a message and its original queue to the queue and body to republish, or to null if the
/// message is no longer needed.</param>
internal sealed class GivenUpMessages(
    BrokerConnection connection, QueueDeclarations queues, Publisher publisher, string queue,
    Func<string, ReadOnlyMemory<byte>, (string Queue, ReadOnlyMemory<byte> Message)?> returnOf, BrokerEvents events,
    TimeProvider time)
{
    private static readonly TimeSpan ReopenAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>Runs until cancelled. The queue delivers to only one node at a time.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (; ; await Task.Delay(ReopenAfter, time, cancel))
        {
            try
            {
                var open = await connection.GetAsync(cancel);
                if (!await queues.TryDeclareGivenUpAsync(open, cancel)) continue;
                await using var reader = await QueueReader.OpenAsync(open, queue, cancel);
                await ReturnAllAsync(reader, cancel);
            }
            catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
            {
                // The connection has ended, which BrokerConnection reports.
            }
        }
    }

    /// <summary>Republishes the messages in order for each original queue. A queue that rejects them does not block the
    /// others.</summary>
    private async Task ReturnAllAsync(QueueReader reader, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var returns = new Dictionary<string, Task>(StringComparer.Ordinal);
        try
        {
            await foreach (var message in reader.Messages.ReadAllAsync(cancel))
            {
                // A message that was requeued at the end of the dead-letter queue has the name of its target queue in
                // its Type property.
                var origin = message.Type.Length > 0 ? message.Type : message.Origin;
                var before = returns.GetValueOrDefault(origin, Task.CompletedTask);
                if (before.IsFaulted) await before;
                returns[origin] = ReturnAsync(before, reader, message, origin, ending.Token);
            }
        }
        finally
        {
            await ending.CancelAsync();
            await Task.WhenAll(returns.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ReturnAsync(
        Task before, QueueReader reader, ReadMessage message, string origin, CancellationToken cancel)
    {
        await before;
        var isMark = origin is "" or RabbitMqSession.MarkType;
        if (!isMark && returnOf(origin, message.Body) is var (to, body))
        {
            events.GivenUp(origin);
            await PublishAsync(to, body, cancel);
        }

        await reader.AcknowledgeAsync(message, cancel);
    }

    private async ValueTask PublishAsync(string to, ReadOnlyMemory<byte> body, CancellationToken cancel)
    {
        for (var began = time.GetTimestamp(); ; await Task.Delay(RetryAfter, time, cancel))
        {
            // If the target queue does not accept the message in time, requeue it at the end of the dead-letter queue.
            // The broker would revoke a message that stays unacknowledged for too long, and count another delivery.
            var isLate = time.GetElapsedTime(began) >= BrokerLimits.HoldMax;
            var outcome = isLate
                ? await publisher.PublishAsync(queue, body, type: to, cancel)
                : await publisher.PublishAsync(to, body, type: null, cancel);
            if (outcome == PublishOutcome.Confirmed) return;
        }
    }
}
