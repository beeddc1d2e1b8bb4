using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Fleet.RabbitMq;

/// <summary>Sends the acknowledgements of one channel. It combines them into a cumulative acknowledgement where no
/// older message is still unacknowledged.</summary>
internal sealed class AcknowledgementSender
{
    private readonly Func<ulong, bool, ValueTask> _send;
    private readonly Signal _changed = new();
    private readonly Lock _gate = new();
    private readonly SortedSet<ulong> _inHand = [];
    private readonly Task _sending;
    private List<ulong> _done = []; // delivery tags that wait to be acknowledged; bounded by the prefetch count
    private bool _isStopped;

    /// <param name="send">Acknowledges one tag, or all tags up to and including it. The broker closes the channel if a
    /// tag was already acknowledged.</param>
    public AcknowledgementSender(Func<ulong, bool, ValueTask> send)
    {
        _send = send;
        _sending = SendAllAsync();
    }

    /// <summary>Records a delivered message. Call this and <see cref="AddAlone"/> in the order of the tags.</summary>
    public void Delivered(ulong tag)
    {
        lock (_gate) _inHand.Add(tag);
    }

    /// <summary>Queues the acknowledgement of a delivered message. Thread-safe.</summary>
    /// <returns>False if the message was already acknowledged.</returns>
    /// <exception cref="Exception">The send loop has failed. The caller must restart the session.</exception>
    public bool TryAdd(ulong tag)
    {
        if (_sending.IsFaulted) _sending.GetAwaiter().GetResult();
        lock (_gate)
        {
            if (!_inHand.Remove(tag)) return false;
            _done.Add(tag); // under the same lock: a cumulative ack covers every tag not in _inHand
        }

        _changed.Set();
        return true;
    }

    /// <summary>Queues the acknowledgement of a message that was not recorded with <see cref="Delivered"/>.</summary>
    public void AddAlone(ulong tag)
    {
        lock (_gate) _done.Add(tag);
        _changed.Set();
    }

    /// <summary>Sends the queued acknowledgements, and stops.</summary>
    public async ValueTask StopAsync()
    {
        lock (_gate) _isStopped = true;
        _changed.Set();
        await _sending;
    }

    private async Task SendAllAsync()
    {
        var tags = new List<ulong>();
        try
        {
            while (true)
            {
                await _changed.WaitAsync(CancellationToken.None);
                ulong oldest;
                bool isLast;
                lock (_gate)
                {
                    (tags, _done) = (_done, tags);
                    oldest = _inHand.Count > 0 ? _inHand.Min : ulong.MaxValue;
                    isLast = _isStopped;
                }

                await SendAsync(tags, oldest);
                tags.Clear();
                if (isLast) return;
            }
        }
        catch (Exception fault) when (BrokerFault.IsOne(fault))
        {
            // The channel is closed, so its remaining tags can no longer be acknowledged.
        }
    }

    /// <param name="oldest">The oldest delivery tag that was still being processed when <paramref name="tags"/> was
    /// collected.</param>
    private async ValueTask SendAsync(List<ulong> tags, ulong oldest)
    {
        var upTo = 0ul;
        foreach (var tag in tags)
            if (tag < oldest && tag > upTo) upTo = tag;
        if (upTo > 0) await _send(upTo, true);
        foreach (var tag in tags)
            if (tag > upTo) await _send(tag, false);
    }
}
