using System.Diagnostics.CodeAnalysis;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Process;

namespace Weir.Node.Collect.Sources.Push;

// Not split: one lock protects the queued, unconfirmed and deferred pushes, which move between those lists.
/// <summary>Feeds pushes to the pipeline one at a time, and reports when each is durable.</summary>
/// <remarks>Each batch gets a sequence number, which serves as the source's position. Once that position is committed
/// to the spool, the batch's lines are durable. Lines that stages still hold are stored with the position.</remarks>
/// <param name="open">Opens the inlet to the downstream components.</param>
/// <param name="hasOwnTimes">Whether the data has the sender's timestamps, so that two pushes with equal bytes are
/// duplicates. If so, the digests of unanswered pushes are stored with the position, to recognize their retries even
/// after a crash.</param>
[SuppressMessage("Design", "CA1001", Justification = "Each run disposes the held lines when it ends.")]
internal sealed class PushIntake(
    IComponentHost host, ISourcePositions positions, Func<IPushTarget> open, bool hasOwnTimes = false)
{
    /// <summary>Maximum number of queued pushes. Senders of further pushes are told to retry.</summary>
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
    private volatile UnansweredPushes _unanswered = new(null, host.Time); // pushes from before a crash
    private readonly Signal _coming = new();
    private readonly Signal _handedOver = new();
    private readonly Signal _committed = new();
    private long _sequence;
    private long _sent;
    private bool _isNoted; // whether the last position lists unanswered pushes
    private volatile int _sending; // entries of the push that the pipeline has not accepted yet

    public ListenerProgress Progress { get; init; } = new(host.Time);

    /// <returns>False if the queue is full. The caller then still owns the push.</returns>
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

    /// <summary>Finds an earlier attempt of this push that was told to retry, or unanswered at a crash.</summary>
    /// <returns>Null if the push is not a retry.</returns>
    public ReceivedPush? Join(PushDigest digest)
    {
        if (_unanswered.Take(digest)) return ReceivedPush.Stored(digest);
        lock (_gate) return _putOff.Take(digest);
    }

    /// <summary>Called when a request stops waiting. A queued push is withdrawn. A push that has entered the pipeline
    /// is remembered for the sender's retry.</summary>
    /// <param name="isGone">Whether the sender has disconnected, and so gets no response.</param>
    /// <returns>True if the push has become durable meanwhile, and its sender is still connected.</returns>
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

    /// <summary>Runs the intake and its listener until cancelled.</summary>
    /// <param name="serve">Runs the listener. It is stopped first, so that requests in flight still get their
    /// response.</param>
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
            // Release timed-out held lines even while pushes keep arriving, because the lines of those pushes may never
            // reach the stage that holds the earlier ones.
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

    /// <summary>Whether the node is leaving for good, or this source was removed from the configuration. In both cases,
    /// no later start would send the lines that stages still hold.</summary>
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

    /// <summary>Stores a new position without sending a batch. The position lists no unanswered pushes.</summary>
    private async ValueTask NoteAsync(CancellationToken cancel)
    {
        (await BeginAsync(null, cancel)).Release();
        _held.EndStep();
    }

    /// <summary>Removes the digests of unanswered pushes from the stored position, once all pushes are answered. After
    /// a later restart, a push with the same bytes then counts as a new push instead of a retry.</summary>
    private async ValueTask ForgetAnsweredAsync(CancellationToken cancel)
    {
        lock (_gate)
            if (_unconfirmed.Count > 0) return;
        await NoteAsync(cancel);
        _isNoted = false;
    }

    /// <summary>At a stop, stores a last position that lists only the pushes whose senders were told to retry. All
    /// other pushes were answered, so after the next start, a request with the same bytes as one of those counts as a
    /// new push.</summary>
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
                // Lines were abandoned downstream, so the earlier position must stay.
            }
        }
    }

    /// <summary>Builds a position's context, which lists the digests of the pushes that are still unanswered. The
    /// context is empty unless the position is for the last batch of a push, and the data has the sender's
    /// timestamps.</summary>
    private string ContextOf(ReceivedPush? push)
    {
        if (push is null || !hasOwnTimes) return "";
        _isNoted = true;
        lock (_gate)
            return _unanswered.Write(_sequence, _unconfirmed.Select(one => one.Digest).Append(push.Digest));
    }

    /// <returns>The next push, which can no longer be withdrawn. Null if the queue is empty.</returns>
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
                // The push must wait for a commit if the held lines have changed, or if any of its lines are still in
                // the pipeline or have reached a destination. Check IsComplete before IsSent, because a fragment
                // builder marks a checkpoint as sent before releasing it.
                isStored |= await EndStepAsync(inlet, cancel) || !checkpoint.IsComplete || checkpoint.IsSent;
            }

            isSent = true;
            push.Sequence = _sequence;
            push.Share.Dispose();
            lock (_gate)
            {
                if (isStored) _unconfirmed.Enqueue(push);
                else Finish(push, PushState.Durable); // all data was dropped, so nothing needs storing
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

    /// <param name="push">The push, if the checkpoint is for its last batch, and otherwise null.</param>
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
                // Lines of earlier pushes were abandoned downstream. Their senders must retry.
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

    /// <returns>True if no unconfirmed push is left.</returns>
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

    /// <summary>Abandons a push, and frees its memory. The caller must hold <c>_gate</c>.</summary>
    private void End(ReceivedPush push)
    {
        push.DisposeRest();
        push.Share.Dispose();
        Finish(push, PushState.Lost);
    }

    /// <summary>Sets a push's final state, and completes its outcome. The caller must hold <c>_gate</c>.</summary>
    private void Finish(ReceivedPush push, PushState state)
    {
        push.State = state;
        if (state == PushState.Lost) _putOff.Remove(push);
        push.Complete();
    }
}
