using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Moves the messages of one queue to another, in order.</summary>
internal sealed class QueueMover(
    BrokerConnection connection, QueueDeclarations queues, Publisher publisher, BrokerEvents events, TimeProvider time)
{
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    // How long to wait for the next of the messages that the queue held at the start. After this time, they are assumed
    // to have gone to another consumer.
    private static readonly TimeSpan DeliveryWaitMax = TimeSpan.FromSeconds(10);

    /// <summary>Moves messages until the source queue is empty.</summary>
    /// <returns>Whether the source queue exists.</returns>
    /// <exception cref="BrokerSessionLostException">The connection failed. Messages that were not moved stay in the
    /// source queue.</exception>
    public async ValueTask<bool> MoveAsync(string from, string to, CancellationToken cancel)
    {
        try
        {
            var open = await connection.GetAsync(cancel);
            if (!await queues.ExistsAsync(open, from, cancel)) return false;
            await using var reader = await QueueReader.OpenAsync(open, from, cancel);
            var moved = await MoveAsync(reader, to, cancel);
            if (moved > 0) events.QueueMoved(from, to, moved);
            return true;
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault) && !cancel.IsCancellationRequested)
        {
            throw fault as BrokerSessionLostException ?? new BrokerSessionLostException(fault.Message);
        }
    }

    /// <summary>Marks a fragment message as one that may have been sent before.</summary>
    public static ReadOnlyMemory<byte> MarkResent(ReadOnlyMemory<byte> message) =>
        FragmentMessage.TryRead(message, out var read, out _) && !read.Fields.IsResent
            ? FragmentMessage.Write(read.Header, read.Fields with { IsResent = true }, read.Payload.Span) : message;

    private async ValueTask<long> MoveAsync(QueueReader reader, string to, CancellationToken cancel)
    {
        var (due, lastAt) = (reader.Backlog, time.GetTimestamp());
        for (var moved = 0L; ;)
        {
            if (!reader.Messages.TryRead(out var message))
            {
                // Stop when the queue is empty. Messages that another consumer holds are either requeued, and arrive
                // here, or acknowledged by that consumer.
                var isAwaited = due > 0 && time.GetElapsedTime(lastAt) < DeliveryWaitMax;
                if (!isAwaited && await reader.CountAsync(cancel) == 0 && !reader.Messages.TryPeek(out _)) return moved;
                await Task.Delay(LookEvery, time, cancel);
                if (reader.Messages.Completion.IsCompleted) await reader.Messages.Completion;
                continue;
            }

            if (message.Type != RabbitMqSession.MarkType)
            {
                await MoveAsync(message, to, cancel);
                moved++;
            }

            await reader.AcknowledgeAsync(message, cancel);
            (due, lastAt) = (due - 1, time.GetTimestamp());
        }
    }

    private async ValueTask MoveAsync(ReadMessage message, string to, CancellationToken cancel)
    {
        for (var body = message.IsRedelivered ? MarkResent(message.Body) : message.Body; ;)
        {
            var outcome = await publisher.PublishAsync(to, body, type: null, cancel);
            if (outcome == PublishOutcome.Confirmed) return;
            if (outcome == PublishOutcome.Unknown) body = MarkResent(body);
            await Task.Delay(RetryAfter, time, cancel);
        }
    }
}
