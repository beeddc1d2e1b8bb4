using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Makes room in a full dead-letter queue, so that no lane has to wait for an operator, and a tenant with many
/// letters takes no room from others.</summary>
/// <remarks>Letters that are read but not dropped stay unacknowledged, and return to the queue in their order when the
/// session ends. The broker counts that towards their delivery limit. <see cref="DeadLetterLook"/> avoids this by
/// copying letters to the end of the queue, but a full queue would reject the copies.</remarks>
internal sealed class DeadLetterRoom(ShardContext context, string destination)
{
    // To make room, half of the largest tenant's letters are dropped, by size, among those that were just read. This
    // frees enough space even when letters arrive quickly.
    private const int DroppedPart = 2;

    private readonly string _queue = context.Names.DeadLetters(destination);
    private int _isMaking;

    /// <summary>Puts a letter into the queue that has just rejected it. If the queue is full, first reads letters from
    /// its head, up to the prefetch limit, and removes the oldest ones of the tenant that has the most bytes among
    /// them.</summary>
    /// <returns>False if the letter could not be stored.</returns>
    public async ValueTask<bool> TryPutAsync(ReadOnlyMemory<byte> letter, CancellationToken cancel)
    {
        if (Interlocked.Exchange(ref _isMaking, 1) != 0) return false;
        try
        {
            await using var session = await context.Broker.OpenSessionAsync(cancel);
            await session.ConsumeAsync(_queue, QueueUse.DeadLetters, cancel);
            var seen = new List<Seen>();
            while (seen.Count < BrokerLimits.InHandMax(QueueUse.DeadLetters)
                && await session.TryReadAsync(context.Time, cancel) is { } message)
                if (FragmentMessage.TryRead(message.Body, out var read, out _)) seen.Add(new Seen(message, read));
            if (seen.Count == 0) return false;

            // Try again before dropping anything, because a queue also rejects messages while it elects a leader. It
            // has just been read, so it has a leader, and another rejection means that it is full.
            var outcome = await context.Broker.PublishAsync(_queue, letter, cancel);
            if (outcome != PublishOutcome.Refused) return outcome == PublishOutcome.Confirmed;
            Drop(session, seen);
            return await context.Broker.PublishAsync(_queue, letter, cancel) == PublishOutcome.Confirmed;
        }
        catch (BrokerSessionLostException)
        {
            return false; // the caller logs the failure, and the broker client reconnects
        }
        finally
        {
            Volatile.Write(ref _isMaking, 0);
        }
    }

    private void Drop(IBrokerSession session, List<Seen> seen)
    {
        var most = seen.GroupBy(one => one.Tenant).MaxBy(letters => letters.Sum(one => one.Bytes))!;
        var (count, entries, bytes) = (0L, 0L, most.Sum(one => one.Bytes) / DroppedPart);
        foreach (var oldest in most.OrderBy(one => one.Letter.Fields.Sequence))
        {
            context.Ledger.LetterRemoved(oldest.Letter, isResent: false);
            session.Acknowledge(oldest.Message);
            count++;
            entries += oldest.Letter.Header.EntryCount;
            bytes -= oldest.Bytes;
            if (bytes <= 0) break;
        }

        context.ShardEvents.DeadLettersDropped(destination, most.Key, count, entries);
    }

    private readonly record struct Seen(BrokerMessage Message, FragmentMessage Letter)
    {
        public string Tenant => Letter.Fields.Tenant;

        public long Bytes => Message.Body.Length;
    }
}
