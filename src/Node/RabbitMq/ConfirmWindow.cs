using Weir.Routing.Foundation.Ports;

namespace Weir.Node.RabbitMq;

/// <summary>The messages of one channel that are on their way and not answered. One that gets no answer takes its own
/// room and no more.</summary>
/// <remarks>For any thread.</remarks>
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

    /// <summary>Queues that owe an answer to a message that left before then.</summary>
    /// <param name="at"><see cref="TimeProvider.GetTimestamp"/>.</param>
    public IReadOnlyList<string> QueuesSilentSince(long at)
    {
        lock (_gate) return [.. _sent.Values.Where(sent => sent.At < at).Select(sent => sent.Queue).Distinct()];
    }

    /// <summary>One that is larger than the whole is admitted alone.</summary>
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

    /// <summary>The message reached no queue; its confirm, still to come, says only that it was looked at.</summary>
    public void Return(ulong tag)
    {
        lock (_gate)
            if (_sent.TryGetValue(tag, out var sent)) sent.IsReturned = true;
    }

    /// <param name="upTo">Whether all earlier ones are meant too.</param>
    public void Answer(ulong tag, bool upTo, PublishOutcome outcome)
    {
        lock (_gate)
        {
            if (!upTo) Settle(tag, outcome);
            else while (_sent.Count > 0 && _sent.First().Key is var first && first <= tag) Settle(first, outcome);
        }
    }

    /// <summary>The channel ended: no more answers come.</summary>
    /// <param name="messageBytesMax">Set when the broker has ended it for a message above this size.</param>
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
