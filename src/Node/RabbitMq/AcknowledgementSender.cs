using Weir.Routing.Foundation.Actors;

namespace Weir.Node.RabbitMq;

/// <summary>Sends acknowledgements of one channel, several as one where nothing older is left.</summary>
internal sealed class AcknowledgementSender
{
    private readonly Func<ulong, bool, ValueTask> _send;
    private readonly Signal _changed = new();
    private readonly Lock _gate = new();
    private readonly SortedSet<ulong> _inHand = [];
    private readonly Task _sending;
    private List<ulong> _done = []; // as many as are in hand at the most: by the prefetch
    private bool _isStopped;

    /// <param name="send">Acknowledges a tag, or all up to and with it. The broker closes the channel for a tag that it
    /// has not in hand any more.</param>
    public AcknowledgementSender(Func<ulong, bool, ValueTask> send)
    {
        _send = send;
        _sending = SendAllAsync();
    }

    /// <summary>In the order of tags, as <see cref="AddAlone"/>.</summary>
    public void Delivered(ulong tag)
    {
        lock (_gate) _inHand.Add(tag);
    }

    /// <summary>Any thread.</summary>
    /// <returns>False when it was acknowledged before.</returns>
    /// <exception cref="Exception">Sending has ended with a fault. It is the caller's to restart the session.
    /// </exception>
    public bool TryAdd(ulong tag)
    {
        if (_sending.IsFaulted) _sending.GetAwaiter().GetResult();
        lock (_gate)
        {
            if (!_inHand.Remove(tag)) return false;
            _done.Add(tag); // at once: an acknowledgement up to a later tag covers all that is not in hand
        }

        _changed.Set();
        return true;
    }

    /// <summary>One that nobody had in hand.</summary>
    public void AddAlone(ulong tag)
    {
        lock (_gate) _done.Add(tag);
        _changed.Set();
    }

    /// <summary>Sends what there is.</summary>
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
            // The channel is gone, and with it what it had in hand.
        }
    }

    /// <param name="oldest">Still in hand when the tags were taken.</param>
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
