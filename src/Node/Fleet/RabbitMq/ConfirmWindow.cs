using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Tracks the published messages of one channel that await a publisher confirm, up to a limit on their number
/// and bytes. A message that is never confirmed does not block later messages that fit.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ConfirmWindow(long bytesMax, int countMax)
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<ulong, Sent> _sent = [];
    private long _bytes;
    private ulong _lastTag;
    private bool _isAbandoned;

    public int Count
    {
        get { lock (_gate) return _sent.Count; }
    }

    /// <summary>Lists the queues that have not confirmed a message that was sent before
    /// <paramref name="at"/>.</summary>
    /// <param name="at">A timestamp from <see cref="TimeProvider.GetTimestamp"/>.</param>
    public IReadOnlyList<string> QueuesSilentSince(long at)
    {
        lock (_gate) return [.. _sent.Values.Where(sent => sent.At < at).Select(sent => sent.Queue).Distinct()];
    }

    /// <summary>Adds a message to the window. A message larger than the whole window is accepted when the window is
    /// empty.</summary>
    /// <returns>False while there is no room.</returns>
    public bool TryAdd(string queue, int bytes, long at, out ulong tag, out Task<PublishOutcome> outcome)
    {
        lock (_gate)
        {
            tag = _lastTag + 1;
            outcome = Task.FromResult(PublishOutcome.NotSent);
            if (_isAbandoned) return true;
            if (_sent.Count > 0 && (_bytes + bytes > bytesMax || _sent.Count >= countMax)) return false;
            var sent = _sent[tag] = new Sent(queue, bytes, at);
            _bytes += bytes;
            _lastTag = tag;
            outcome = sent.Outcome.Task;
            return true;
        }
    }

    /// <summary>Marks a message as returned because it reached no queue. Its later confirm then does not mean that it
    /// was stored.</summary>
    public void Return(ulong tag)
    {
        lock (_gate)
            if (_sent.TryGetValue(tag, out var sent)) sent.IsReturned = true;
    }

    /// <param name="upTo">Whether the answer also applies to all earlier tags.</param>
    public void Answer(ulong tag, bool upTo, PublishOutcome outcome)
    {
        lock (_gate)
        {
            if (!upTo) Settle(tag, outcome);
            else while (_sent.Count > 0 && _sent.First().Key is var first && first <= tag) Settle(first, outcome);
        }
    }

    /// <summary>Completes all pending messages after the channel has closed, because no more confirms will
    /// arrive.</summary>
    /// <param name="messageBytesMax">The broker's size limit, if it closed the channel because a message exceeded
    /// it.</param>
    public void Abandon(long? messageBytesMax = null)
    {
        lock (_gate)
        {
            _isAbandoned = true;
            foreach (var sent in _sent.Values)
                sent.Outcome.SetResult(sent.Bytes > messageBytesMax ? PublishOutcome.TooLarge : PublishOutcome.Unknown);
            _sent.Clear();
            _bytes = 0;
        }
    }

    private void Settle(ulong tag, PublishOutcome outcome)
    {
        if (!_sent.Remove(tag, out var sent)) return;
        _bytes -= sent.Bytes;
        sent.Outcome.SetResult(sent.IsReturned ? PublishOutcome.Refused : outcome);
    }

    private sealed record Sent(string Queue, int Bytes, long At)
    {
        public bool IsReturned { get; set; }

        public TaskCompletionSource<PublishOutcome> Outcome { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
