using Weir.Routing.Foundation.Ports;

namespace Weir.Node.RabbitMq;

/// <summary>Puts back what the broker took out of a queue at a delivery limit. Weir sets none; a policy may.</summary>
/// <param name="returnOf">Where a message of a queue goes, and as what; null where it is not needed any more.</param>
internal sealed class GivenUpMessages(
    BrokerConnection connection, QueueDeclarations queues, Publisher publisher, string queue,
    Func<string, ReadOnlyMemory<byte>, (string Queue, ReadOnlyMemory<byte> Message)?> returnOf, BrokerEvents events,
    TimeProvider time)
{
    private static readonly TimeSpan ReopenAfter = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>Runs until cancelled. The queue gives its messages to one node at a time.</summary>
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
                // The connection ended; it says so itself.
            }
        }
    }

    /// <summary>In order for each queue; one that takes nothing holds up no other.</summary>
    private async Task ReturnAllAsync(QueueReader reader, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var returns = new Dictionary<string, Task>(StringComparer.Ordinal);
        try
        {
            await foreach (var message in reader.Messages.ReadAllAsync(cancel))
            {
                // The type names the queue of one that was put at the end of this queue again.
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
            // Held for too long, it would be taken from this consumer: its deliveries are counted here too.
            var isLate = time.GetElapsedTime(began) >= BrokerLimits.HoldMax;
            var outcome = isLate
                ? await publisher.PublishAsync(queue, body, type: to, cancel)
                : await publisher.PublishAsync(to, body, type: null, cancel);
            if (outcome == PublishOutcome.Confirmed) return;
        }
    }
}
