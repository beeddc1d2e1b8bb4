using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Reads a queue of dead letters once, from its first message to its last.</summary>
/// <remarks>Each letter is copied to the end of the queue and then acknowledged. If it were returned to the broker
/// instead, that would count as another delivery, and brokers discard messages that were delivered too often.</remarks>
internal sealed class DeadLetterLook(IBroker broker, IBrokerSession session, string queue)
{
    private readonly string _id = Guid.NewGuid().ToString("N");
    private readonly HashSet<(string Node, long Sequence, uint Checksum)> _seen = [];
    private readonly List<Task> _underWay = [];

    /// <param name="letter">The letter. Null if this read put the message into the queue itself, which means that it
    /// has seen all letters.</param>
    /// <returns>False if the caller should skip the message, because it is unreadable or is a duplicate from an
    /// interrupted read. A duplicate is removed.</returns>
    public bool TryTake(BrokerMessage message, out FragmentMessage? letter)
    {
        if (!FragmentMessage.TryRead(message.Body, out letter, out _)) return false;
        var fields = letter.Fields;
        if (fields.Look == _id)
        {
            letter = null;
            return true;
        }

        if (_seen.Add((fields.Node, fields.Sequence, letter.Header.PayloadChecksum))) return true;
        session.Acknowledge(message);
        return false;
    }

    /// <summary>Starts copying a letter to the end of the queue, without waiting. If the broker rejects the copy, the
    /// original stays in the queue.</summary>
    public void PutBack(BrokerMessage message, FragmentMessage letter, CancellationToken cancel)
    {
        _underWay.RemoveAll(one => one.IsCompletedSuccessfully);
        _underWay.Add(PutBackAsync(message, letter, cancel));
    }

    /// <summary>Returns when all letters are back in the queue.</summary>
    public Task EndAsync() => Task.WhenAll(_underWay);

    private async Task PutBackAsync(BrokerMessage message, FragmentMessage letter, CancellationToken cancel)
    {
        var copy = FragmentMessage.Write(letter.Header, letter.Fields with { Look = _id }, letter.Payload.Span);
        try
        {
            var outcome = await broker.PublishAsync(queue, copy, cancel);
            if (outcome == PublishOutcome.Confirmed) session.Acknowledge(message);
        }
        catch (OperationCanceledException)
        {
            // The letter and its copy may both be in the queue now. The next read removes the duplicate.
        }
    }
}
