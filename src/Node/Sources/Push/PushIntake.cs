using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Sources.Push;

/// <summary>Brings pushes to the pipeline, one after the other, and tells when the spool has them.</summary>
/// <remarks>Each batch has a position, its number; once that is committed, so are its lines.</remarks>
/// <param name="open">Opens the way to what follows.</param>
/// <param name="hasOwnTimes">What is pushed has the sender's times: the same bytes are the same records, also after a
/// kill.</param>
internal sealed class PushIntake(
    IComponentHost host, ISourcePositions positions, Func<IPushTarget> open, bool hasOwnTimes = false)
{
    /// <summary>Pushes that wait for the pipeline; further ones are put off.</summary>
    private const int PushesMax = 1024;

    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);

    private readonly SourceKey _key = new(host.Id, "pushes");
    private readonly Lock _gate = new();
    private readonly LinkedList<ReceivedPush> _queued = new();
    private readonly Queue<ReceivedPush> _unconfirmed = new();
    private readonly PutOffPushes _putOff = new(host.Time);
    private volatile UnansweredPushes _unanswered = new(null, host.Time); // of the process before
    private readonly Signal _coming = new();
    private readonly Signal _handedOver = new();
    private readonly Signal _committed = new();
    private long _sequence;
    private bool _isNoted; // the last position names pushes without an answer

    /// <returns>False, and nothing is taken: too many wait.</returns>
    public bool TryPost(ReceivedPush push)
    {
        lock (_gate)
        {
            if (_queued.Count >= PushesMax) return false;
            _queued.AddLast(push);
        }

        _coming.Set();
        return true;
    }

    /// <inheritdoc cref="PushDigest.Of"/>
    public PushDigest DigestOf(string tenant, string route, string contentType, ReadOnlySpan<byte> body) =>
        PushDigest.Of(_unanswered.Key, tenant, route, contentType, body);

    /// <summary>Takes up a push of the same bytes whose sender was put off, or got no answer before the node was
    /// killed.</summary>
    /// <returns>Null: there is none.</returns>
    public ReceivedPush? Join(PushDigest digest)
    {
        if (_unanswered.Take(digest)) return ReceivedPush.Stored(digest);
        lock (_gate) return _putOff.Take(digest);
    }

    /// <summary>Its sender waits no longer, and will push it again: it is withdrawn, or kept for the repetition where
    /// the pipeline has lines of it.</summary>
    /// <param name="isGone">The sender gets no answer.</param>
    /// <returns>True: it has become durable meanwhile.</returns>
    public bool Leave(ReceivedPush push, bool isGone)
    {
        lock (_gate)
        {
            switch (push.State)
            {
                case PushState.Queued:
                    _queued.Remove(push);
                    End(push);
                    return false;
                case PushState.HandedOver:
                case PushState.Durable when isGone:
                    _putOff.Add(push);
                    return false;
                default:
                    return push.State == PushState.Durable;
            }
        }
    }

    /// <summary>Runs until cancelled, together with what posts here.</summary>
    /// <param name="serve">Listens for pushes. It ends first: requests in hand still get their answer.</param>
    public async Task RunAsync(Func<CancellationToken, Task> serve, CancellationToken cancel)
    {
        using var stop = new CancellationTokenSource();
        var feeding = RunAsync(stop.Token);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var serving = serve(either.Token);
        try
        {
            await Task.WhenAny(feeding, serving);
        }
        finally
        {
            await either.CancelAsync();
            await serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await stop.CancelAsync();
            await feeding.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        cancel.ThrowIfCancellationRequested();
        await (feeding.IsFaulted ? feeding : serving);
    }

    private async Task RunAsync(CancellationToken cancel)
    {
        var last = await positions.ResumeAsync(_key, cancel);
        _sequence = last?.Offset ?? 0;
        _unanswered = new UnansweredPushes(last, host.Time);
        positions.Notify(_key, _committed.Set);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var feeding = FeedAsync(both.Token);
        var confirming = ConfirmAsync(both.Token);
        try
        {
            await Task.WhenAny(feeding, confirming);
            await both.CancelAsync();
            await Task.WhenAll(feeding, confirming);
        }
        finally
        {
            if (_isNoted) NotePutOff();
            GiveUp();
            lock (_gate)
            {
                foreach (var left in _queued) End(left);
                _queued.Clear();
            }
        }
    }

    private async Task FeedAsync(CancellationToken cancel)
    {
        using var inlet = open();
        while (true)
        {
            if (Take() is { } push) await SendAsync(push, inlet, cancel);
            else if (!inlet.HoldsLines && !_isNoted) await _coming.WaitAsync(cancel);
            else if (await _coming.WaitAsync(ReleaseInterval, host.Time, cancel)) continue;
            else if (inlet.HoldsLines) await inlet.ReleaseAsync(ending: false, cancel);
            else await ForgetAnsweredAsync(cancel);
        }
    }

    /// <summary>Once all have their answer, whoever pushes the same bytes again means another push.</summary>
    private async ValueTask ForgetAnsweredAsync(CancellationToken cancel)
    {
        lock (_gate)
            if (_unconfirmed.Count > 0) return;
        (await BeginAsync(null, cancel)).Release();
        _isNoted = false;
    }

    /// <summary>At a stop all others have had their answer: whoever pushes the same bytes after the next start means
    /// another push.</summary>
    private void NotePutOff()
    {
        lock (_gate)
        {
            _sequence++;
            var context = _putOff.Digests.Any() ? _unanswered.Write(_sequence, _putOff.Digests) : "";
            try
            {
                positions.Begin(new SourcePosition(_key, _sequence, context)).Release();
            }
            catch (PositionLostException)
            {
                // Lines were given up behind the pipeline: the position before them stays.
            }
        }
    }

    /// <summary>Names the pushes whose senders wait for an answer when a push is stored.</summary>
    private string ContextOf(ReceivedPush? push)
    {
        if (push is null || !hasOwnTimes) return "";
        _isNoted = true;
        lock (_gate)
            return _unanswered.Write(_sequence, _unconfirmed.Select(one => one.Digest).Append(push.Digest));
    }

    /// <returns>The next push, which cannot be withdrawn from here on; null where none waits.</returns>
    private ReceivedPush? Take()
    {
        lock (_gate)
        {
            if (_queued.First is not { } first) return null;
            _queued.RemoveFirst();
            first.Value.State = PushState.HandedOver;
            return first.Value;
        }
    }

    private async ValueTask SendAsync(ReceivedPush push, IPushTarget inlet, CancellationToken cancel)
    {
        var (owned, isSent, isHeld) = (0, false, false);
        try
        {
            while (owned < push.Batches.Count)
            {
                var batch = push.Batches[owned];
                var checkpoint = batch.Checkpoint = await BeginAsync(
                    owned == push.Batches.Count - 1 ? push : null, cancel);
                checkpoint.IsAwaited = true;
                owned++;
                await inlet.SendAsync(batch, _sequence, cancel);
                isHeld |= checkpoint.IsSent || !checkpoint.IsComplete;
            }

            isSent = true;
            push.Sequence = _sequence;
            push.Share.Dispose();
            lock (_gate)
            {
                if (isHeld) _unconfirmed.Enqueue(push);
                else Finish(push, PushState.Durable); // all of it was dropped: nothing has to be stored
            }

            _handedOver.Set();
        }
        finally
        {
            if (!isSent)
            {
                lock (_gate) End(push, owned);
            }
        }
    }

    /// <param name="push">Whose last batch it is for; null: it is for another one, or none.</param>
    private async ValueTask<Checkpoint> BeginAsync(ReceivedPush? push, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                _sequence++;
                return positions.Begin(new SourcePosition(_key, _sequence, ContextOf(push)));
            }
            catch (PositionLostException)
            {
                // Lines of pushes before were given up behind the pipeline: their senders push them again.
                await positions.ResumeAsync(_key, cancel);
                GiveUp();
            }
        }
    }

    private async Task ConfirmAsync(CancellationToken cancel)
    {
        while (true)
        {
            if (Confirm(positions.Find(_key)?.Offset ?? 0)) await _handedOver.WaitAsync(cancel);
            else await _committed.WaitAsync(cancel);
        }
    }

    /// <returns>Whether none is left.</returns>
    private bool Confirm(long durable)
    {
        lock (_gate)
        {
            while (_unconfirmed.TryPeek(out var first) && first.Sequence <= durable)
                Finish(_unconfirmed.Dequeue(), PushState.Durable);
            return _unconfirmed.Count == 0;
        }
    }

    private void GiveUp()
    {
        Confirm(positions.Find(_key)?.Offset ?? 0);
        lock (_gate)
        {
            while (_unconfirmed.TryDequeue(out var push)) Finish(push, PushState.Lost);
        }
    }

    /// <summary>Under the gate.</summary>
    /// <param name="owned">The first batch that was not handed over.</param>
    private void End(ReceivedPush push, int owned = 0)
    {
        for (; owned < push.Batches.Count; owned++) push.Batches[owned].Dispose();
        push.Share.Dispose();
        Finish(push, PushState.Lost);
    }

    /// <summary>Under the gate.</summary>
    private void Finish(ReceivedPush push, PushState state)
    {
        push.State = state;
        if (state == PushState.Lost) _putOff.Remove(push);
        push.Complete();
    }
}
