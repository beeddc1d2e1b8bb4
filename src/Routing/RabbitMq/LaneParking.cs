using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Parks a lane whose endpoint is failing or slow: moves its new fragments from the shard's shared queue into
/// separate broker queues, called parked queues, and reads them from there as fast as the lane writer delivers. Runs
/// until those queues are empty.</summary>
/// <remarks>The lane thus keeps its order and does not block other lanes. The fragments that the writer holds when
/// parking starts are copied to the parked queue too, marked as possibly sent. If this node dies, the shard's next
/// owner finds everything in the parked queues, in order. When a queue is full, the lane continues in another one, and
/// agents stop sending for the lane until only one queue is left.</remarks>
/// <param name="id">The id of this period of parking, which each parked message carries. Messages with another id are
/// discarded, unless it is the id of a queue in <paramref name="found"/>.</param>
/// <param name="found">Parked queues that an earlier owner of the shard filled for this lane, in order.</param>
internal sealed class LaneParking(
    ShardId shard, LaneName name, string id, IReadOnlyList<ParkedQueue> found, LaneWork work, ParkedQueues queues,
    ShardPublisher publisher, LaneParking.Owner owner, ShardContext context)
{
    private const string ParkedFullDetail =
        "the parked queues of this lane are full, because its endpoint is failing";

    private static readonly TimeSpan SettlePoll = TimeSpan.FromMilliseconds(20);

    private readonly ShardLane _lane = work.Lane;
    private readonly ParkedBacklog _backlog = new(work.Lane);
    private readonly Lock _gate = new();
    // the lane's parked queues; the first is being read, the last filled
    private readonly Queue<ParkedQueue> _queues = new(found);
    private readonly HashSet<string> _ids = [id, .. found.Select(queue => queue.Note.Parking)];
    private readonly Holdings _holdings = new();
    private ParkedQueue? _last = found.Count > 0 ? found[^1] : null;
    private bool _mayBeFull = found.Count > 0; // whether the last queue may be full; true once it has a message
    private long _ends; // the number of end markers (see EndOf) sent to the parked queue
    private long _read; // messages read in this session

    /// <summary>What parking needs from the shard's owner.</summary>
    /// <param name="NextId">Numbers messages in the order of their arrival.</param>
    /// <param name="AddDamagedLetter">Keeps a message that cannot be read, and then acknowledges it.</param>
    /// <param name="GuardAsync">Runs a loop. If the loop loses its broker session, the ownership ends too.</param>
    internal sealed record Owner(
        Func<long> NextId, Action<IBrokerSession, BrokerMessage, string> AddDamagedLetter,
        Func<Func<CancellationToken, Task>, Task> GuardAsync);

    /// <summary>Runs until the lane is no longer parked, or its ownership ends.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        foreach (var queue in found) await queues.TakeOverAsync(queue, name, cancel);
        if (found.Count == 0) await AddAsync(cancel);
        else _lane.HoldsBack = found.Count > 1;
        context.ShardEvents.LaneParked(_lane.Key);
        foreach (var entry in _lane.GetTaken())
        {
            entry.HasCopy = await TrySendAsync(
                isResent => _lane.CopyOf(entry, taken => MessageOf(taken, isResent: true)), cancel);
        }

        await ReleaseCopiedAsync(cancel);
        await Task.WhenAll(owner.GuardAsync(ParkAsync), owner.GuardAsync(DrainAsync));
        if (_lane.Route != LaneRoute.Direct) return;
        while (_queues.TryDequeue(out var queue)) queues.Free(queue);
        context.ShardEvents.LaneUnparked(_lane.Key);
    }

    /// <summary>Waits briefly for a running push. If the lane writer then still holds fragments, stops it and
    /// acknowledges the fragments that were copied to the parked queue, so that the broker can deliver messages for the
    /// shard's other lanes. The writer gets those fragments again from the parked queue.</summary>
    private async ValueTask ReleaseCopiedAsync(CancellationToken cancel)
    {
        var began = context.Time.GetTimestamp();
        while (work.Gate.IsPushing && context.Time.GetElapsedTime(began) < ShardLimits.StuckMax)
            await Task.Delay(SettlePoll, context.Time, cancel);
        if (!_lane.IsBusy) return;
        await work.StopAsync();
        _lane.ForgetDrained();
    }

    private async Task ParkAsync(CancellationToken cancel)
    {
        while (await _lane.NextToParkAsync(cancel) is { } entry)
        {
            if (await TrySendAsync(isResent => MessageOf(entry, isResent || entry.IsInDoubt), cancel))
            {
                _lane.MarkParked();
                context.ShardEvents.FragmentParked();
            }
            else AddDeadLetter(_lane.TakeDeadLetter(DropReason.ParkedFull, ParkedFullDetail));
        }
    }

    private void AddDeadLetter(DeadLetter letter)
    {
        context.LaneEvents.EntriesDropped(
            _lane.Key.Destination, work.Endpoint.Host, name.Tenant, letter.Reason, letter.Facts.Entries,
            letter.Facts.LineBytes);
        context.LaneEvents.EntriesRefused(_lane.Key, letter.Reason, 0, letter.Detail, letter.Facts.Entries);
    }

    /// <summary>Puts a message into the last queue, or into a new one when that is full.</summary>
    /// <returns>False when the lane has the most queues that it may have, and all are full.</returns>
    private async ValueTask<bool> TrySendAsync(Func<bool, byte[]?> write, CancellationToken cancel)
    {
        for (var isResent = false; ; isResent = true)
        {
            var bytes = 0;
            var isSent = await publisher.TrySendAsync(_last!.Name, again =>
            {
                var message = write(again || isResent);
                bytes = message?.Length ?? 0;
                return message;
            }, cancel);
            if (isSent)
            {
                _mayBeFull = true;
                if (bytes > 0) _backlog.Put(bytes);
                return true;
            }

            // An empty queue rejects a message only if the broker has a problem, so another queue would not help.
            if (!_mayBeFull) await Task.Delay(ShardLimits.RetryAfter, context.Time, cancel);
            else if (Count() == ShardLimits.ParkedQueuesMax) return false;
            else
            {
                context.ShardEvents.ParkedQueueFull(_lane.Key, Count());
                await AddAsync(cancel);
            }
        }
    }

    private async ValueTask AddAsync(CancellationToken cancel)
    {
        var added = await queues.TakeAsync(name, id, cancel);
        lock (_gate)
        {
            _queues.Enqueue(added);
            _last = added;
        }

        _mayBeFull = false;
        _lane.HoldsBack = Count() > 1;
    }

    private int Count()
    {
        lock (_gate) return _queues.Count;
    }

    private async Task DrainAsync(CancellationToken cancel)
    {
        while (_lane.Route != LaneRoute.Direct)
        {
            ParkedQueue first;
            lock (_gate) first = _queues.Peek();
            bool isDrained;
            await context.Drains.EnterAsync(1, cancel);
            try
            {
                isDrained = await DrainOnceAsync(first, cancel);
            }
            finally
            {
                context.Drains.Exit(1);
            }

            if (!isDrained) continue;
            lock (_gate) _queues.Dequeue();
            _lane.HoldsBack = Count() > 1;
            queues.Free(first);
        }
    }

    /// <summary>Reads a parked queue in one broker session, and feeds its fragments to the lane writer. Ends when the
    /// lane is no longer parked, or when <see cref="IsDrainedAsync"/> returns.</summary>
    /// <returns>Whether the queue is empty and another one follows.</returns>
    private async Task<bool> DrainOnceAsync(ParkedQueue queue, CancellationToken cancel)
    {
        await using var session = await context.Broker.OpenSessionAsync(cancel);
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Volatile.Write(ref _read, 0);
        work.Gate.Open(session);
        work.Start();
        var isDrained = false;
        try
        {
            await session.ConsumeAsync(queue.Name, QueueUse.Parked, cancel);
            await Task.WhenAll(UntilAsync(ReadAsync(session, done.Token), done, cancel),
                UntilAsync(LookAsync(), done, cancel));
            return isDrained;
        }
        catch (BrokerSessionLostException)
        {
            work.Gate.Shut();
            while (work.Gate.IsPushing && context.Time.GetElapsedTime(session.ProvedAliveAt) < BrokerLimits.LeaseMax)
                await Task.Delay(SettlePoll, context.Time, cancel);
            throw;
        }
        finally
        {
            // Stop the writer before the session closes, because its messages are invalid afterwards. If the lane is no
            // longer parked, only detach the session.
            if (_lane.Route == LaneRoute.Direct) work.Gate.Open(null);
            else
            {
                await work.StopAsync();
                _lane.ForgetDrained();
            }
        }

        async Task LookAsync() => isDrained = await IsDrainedAsync(session, queue, done.Token);
    }

    /// <summary>Waits for a loop, and then cancels <paramref name="done"/> to end the loop that runs beside
    /// it.</summary>
    private static async Task UntilAsync(Task loop, CancellationTokenSource done, CancellationToken cancel)
    {
        try
        {
            await loop;
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The other loop has ended.
        }
        finally
        {
            done.Cancel();
        }
    }

    private async Task ReadAsync(IBrokerSession session, CancellationToken cancel)
    {
        while (_lane.Route != LaneRoute.Direct)
        {
            await HandleAsync(session, await session.ReadAsync(cancel), cancel);
            Interlocked.Increment(ref _read);
        }
    }

    private async ValueTask HandleAsync(IBrokerSession session, BrokerMessage message, CancellationToken cancel)
    {
        if (!FragmentMessage.TryRead(message.Body, out var fragment, out var fault))
            owner.AddDamagedLetter(session, message, fault.ToString());
        else if (!_ids.Contains(fragment.Fields.Parking))
            await DiscardAsync(session, message, cancel);
        else if (fragment.Header.PayloadLength > 0)
        {
            _backlog.Read(message.Body.Length);
            _lane.AddDrained(new ShardMessage(
                owner.NextId(), message, fragment, session, _holdings, context.Ledger, context.Time.GetTimestamp()));
        }
        else
        {
            // This is an end marker. If it is the latest one, nothing was parked after it, so wait until the lane can
            // stop parking.
            while (fragment.Fields.Sequence == Volatile.Read(ref _ends) && _lane.Route == LaneRoute.Returning
                && !_lane.TryReturn())
                await _lane.Progressed.WaitAsync(cancel);
            session.Acknowledge(message);
        }
    }

    /// <summary>Discards a message that an earlier owner parked before it knew that it had lost the shard.</summary>
    private async ValueTask DiscardAsync(IBrokerSession session, BrokerMessage message, CancellationToken cancel)
    {
        // If this node has stood still, the message may be the only copy that a later owner has parked in this queue.
        // The ownership then ends, and the message returns to the queue.
        while (!work.Gate.IsShardHeld) await Task.Delay(ShardGate.AskAgainAfter, context.Time, cancel);
        session.Acknowledge(message);
    }

    /// <summary>Watches a parked queue while it is read, and returns when the reading session should end. If the lane's
    /// only queue looks empty, sends an end marker through it and keeps watching.</summary>
    /// <returns>True if the queue is empty and another one follows. False if a fragment has been unacknowledged for too
    /// long, or if the lane is stuck while other lanes wait for their turn to read.</returns>
    private async Task<bool> IsDrainedAsync(IBrokerSession session, ParkedQueue queue, CancellationToken cancel)
    {
        for (var inspectedAt = context.Time.GetTimestamp(); ;
            await Task.Delay(ShardLimits.LookEvery, context.Time, cancel))
        {
            if (context.Time.GetElapsedTime(session.ProvedAliveAt) > ShardLimits.LeaseEnd)
                throw new BrokerSessionLostException("timed out waiting for the broker");
            var pressure = _lane.Pressure();
            if (pressure.Held > ShardLimits.HeldMax) return false;
            if (pressure.Stuck > ShardLimits.TroubleMax && context.Drains.HasWaiting) return false;
            if (!_lane.IsEmpty && context.Time.GetElapsedTime(inspectedAt) < ShardLimits.CountEvery) continue;
            inspectedAt = context.Time.GetTimestamp();
            var unread = await session.CountAsync(queue.Name, cancel);
            await CountAsync(session, unread, cancel);
            if (unread > 0 || !_lane.Pressure().IsIdle) continue;
            if (Count() > 1)
            {
                if (await session.InspectAsync(queue.Name, cancel) is { Unread: 0, IsOwn: true }
                    && session.MessagesRead == Volatile.Read(ref _read) && _lane.Pressure().IsIdle) return true;
                continue;
            }

            if (!_lane.TryBeginReturning()) continue;
            Interlocked.Increment(ref _ends);
            await publisher.SendAsync(queue.Name, _ => EndOf(), cancel);
        }
    }

    private async ValueTask CountAsync(IBrokerSession session, long unread, CancellationToken cancel)
    {
        ParkedQueue[] others;
        lock (_gate) others = [.. _queues.Skip(1)];
        foreach (var other in others) unread += await session.CountAsync(other.Name, cancel);
        _backlog.Count(unread);
    }

    /// <summary>Creates an end marker: a message without lines that is put into the parked queue. When it is read back,
    /// all fragments that were parked before it have been read. Returns null unless the lane's route is
    /// <see cref="LaneRoute.Returning"/>.</summary>
    private byte[]? EndOf() => _lane.Route != LaneRoute.Returning ? null : FragmentMessage.Write(
        FragmentHeader.WithoutEntries(0),
        new FragmentFields
        {
            Node = context.Node, Destination = shard.Destination, Tenant = name.Tenant, Endpoint = name.Endpoint,
            Parking = id, Sequence = _ends,
        },
        default);

    private byte[] MessageOf(LaneEntry entry, bool isResent)
    {
        var content = entry.Message.Content;
        return FragmentMessage.Write(
            content.Header, content.Fields with { Parking = id, Endpoint = name.Endpoint, IsResent = isResent },
            content.Payload.Span);
    }
}
