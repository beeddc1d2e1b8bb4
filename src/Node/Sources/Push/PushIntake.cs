using System.Diagnostics.CodeAnalysis;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;

namespace Weir.Node.Sources.Push;

/// <summary>Brings pushes to the pipeline, one after the other, and tells when the spool has them.</summary>
/// <remarks>Each batch has a position, its number; once that is committed, so are its lines, including those
/// that stages still hold.</remarks>
/// <param name="open">Opens the way to what follows.</param>
/// <param name="hasOwnTimes">What is pushed has the sender's times: the same bytes are the same records, also after a
/// kill.</param>
[SuppressMessage("Design", "CA1001", Justification = "Each run disposes the held lines when it ends.")]
internal sealed class PushIntake(
    IComponentHost host, ISourcePositions positions, Func<IPushTarget> open, bool hasOwnTimes = false)
{
    /// <summary>Pushes that wait for the pipeline; further ones are put off.</summary>
    private const int PushesMax = 1024;

    private const string PositionKey = "pushes";

    private static readonly TimeSpan ReleaseInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan EndTimeout = TimeSpan.FromSeconds(5);

    private readonly SourceKey _key = new(host.Id, PositionKey);

    private readonly HeldLines _held =
        new(new SourceKey(host.Id, PositionKey), positions, host.ListConfigured, host.Labels, host.Events);

    private readonly Lock _gate = new();
    private readonly LinkedList<ReceivedPush> _queued = new();
    private readonly Queue<ReceivedPush> _unconfirmed = new();
    private readonly PutOffPushes _putOff = new(host.Time);
    private volatile UnansweredPushes _unanswered = new(null, host.Time); // of the process before
    private readonly Signal _coming = new();
    private readonly Signal _handedOver = new();
    private readonly Signal _committed = new();
    private long _sequence;
    private long _sent;
    private bool _isNoted; // the last position names pushes without an answer
    private volatile int _sending; // entries of the push that the pipeline has not accepted yet

    public ListenerProgress Progress { get; init; } = new(host.Time);

    /// <returns>False, and nothing is taken: too many wait.</returns>
    public bool TryPost(ReceivedPush push)
    {
        lock (_gate)
        {
            if (_queued.Count >= PushesMax) return false;
            _queued.AddLast(push);
        }

        Progress.Accept();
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
        _held.Resume(last);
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
            _held.Dispose();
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
        using var tracked = Progress.Track(() => _sending is > 0 and var entries
            ? new UnreadData("", Interlocked.Read(ref _sent), entries, UnreadUnit.Entries) : null);
        using var inlet = open();
        try
        {
            await FeedAsync(inlet, cancel);
        }
        catch (OperationCanceledException) when (_held.Position.Held is { } held)
        {
            using var late = new CancellationTokenSource(EndTimeout, host.Time);
            if (IsLeaving) await ReleaseAsync(inlet, ending: true, late.Token);
            else
            {
                host.Events.Log.Write(LogSeverity.Warn, host.Id,
                    "stopped while stages hold lines: keep the storage folder, and the next start sends them",
                    new LogField("lines", held.Count));
            }

            throw;
        }
    }

    private async Task FeedAsync(IPushTarget inlet, CancellationToken cancel)
    {
        for (long? releasedAt = null; ;)
        {
            // Also between pushes, which may never reach the stage that holds lines.
            var isHolding = _held.IsActive;
            if (isHolding && (releasedAt is not { } at || host.Time.GetElapsedTime(at) >= ReleaseInterval))
            {
                releasedAt = host.Time.GetTimestamp();
                await ReleaseAsync(inlet, ending: false, cancel);
            }

            if (Take() is { } push) await SendAsync(push, inlet, cancel);
            else if (!isHolding && !_isNoted) await _coming.WaitAsync(cancel);
            else if (!await _coming.WaitAsync(ReleaseInterval, host.Time, cancel))
            {
                releasedAt = null;
                if (_isNoted) await ForgetAnsweredAsync(cancel);
            }
        }
    }

    /// <summary>No later start continues its lines: the node is leaving, or a reload has removed it.</summary>
    private bool IsLeaving =>
        host.Events.IsLeaving || host.ListConfigured()?.All(component => component.Id != host.Id) == true;

    private async ValueTask ReleaseAsync(IPushTarget inlet, bool ending, CancellationToken cancel)
    {
        if (_held.IsInDoubt) await NoteAsync(cancel);
        lock (_gate)
        {
            _held.IsBlocked = _unconfirmed.TryPeek(out var oldest)
                && host.Time.GetElapsedTime(oldest.HandedOverAt) >= ReleaseInterval / 2;
        }

        try
        {
            await _held.ReleaseAsync(ending, cancel);
            await inlet.ReleaseAsync(ending, cancel);
            await EndStepAsync(inlet, cancel);
        }
        finally
        {
            _held.AbandonStep();
        }
    }

    /// <returns>Whether the held lines have changed.</returns>
    private async ValueTask<bool> EndStepAsync(IPushTarget inlet, CancellationToken cancel)
    {
        if (_held.IsOverLimit)
        {
            host.Events.Log.Write(LogSeverity.Warn, host.Id,
                "stages hold too many lines of this source, so all are released and some entries may be split",
                new LogField("bytes_max", HeldLines.BytesMax));
            await _held.ReleaseAsync(ending: true, cancel);
            await inlet.ReleaseAsync(ending: true, cancel);
        }

        return _held.EndStep();
    }

    /// <summary>Stores a position that has no batch and names no push.</summary>
    private async ValueTask NoteAsync(CancellationToken cancel)
    {
        (await BeginAsync(null, cancel)).Release();
        _held.EndStep();
    }

    /// <summary>Once all have their answer, whoever pushes the same bytes again means another push.</summary>
    private async ValueTask ForgetAnsweredAsync(CancellationToken cancel)
    {
        lock (_gate)
            if (_unconfirmed.Count > 0) return;
        await NoteAsync(cancel);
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
                positions.Begin(_held.Position with { Offset = _sequence, Context = context }).Release();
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
            first.Value.HandedOverAt = host.Time.GetTimestamp();
            return first.Value;
        }
    }

    private async ValueTask SendAsync(ReceivedPush push, IPushTarget inlet, CancellationToken cancel)
    {
        var (isSent, isStored) = (false, false);
        _sending = push.Lines;
        try
        {
            while (push.HasRest)
            {
                var batch = push.TakeBatch(inlet.GetLinesMax());
                var count = batch.Count;
                var checkpoint = batch.Checkpoint = await BeginAsync(push.HasRest ? null : push, cancel);
                checkpoint.IsAwaited = true;
                await inlet.SendAsync(batch, _sequence, cancel);
                (_sent, _sending) = (_sent + count, _sending - count);
                // Completion first: a builder marks a checkpoint as sent before it releases it.
                isStored |= await EndStepAsync(inlet, cancel) || !checkpoint.IsComplete || checkpoint.IsSent;
            }

            isSent = true;
            push.Sequence = _sequence;
            push.Share.Dispose();
            lock (_gate)
            {
                if (isStored) _unconfirmed.Enqueue(push);
                else Finish(push, PushState.Durable); // all of it was dropped: nothing has to be stored
            }

            _handedOver.Set();
        }
        finally
        {
            _sending = 0;
            if (!isSent)
            {
                _held.AbandonStep();
                lock (_gate) End(push);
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
                return _held.BeginStep(_sequence, ContextOf(push));
            }
            catch (PositionLostException)
            {
                // Lines of pushes before were given up behind the pipeline: their senders push them again.
                _held.Resume(await positions.ResumeAsync(_key, cancel));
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
    private void End(ReceivedPush push)
    {
        push.DisposeRest();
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
