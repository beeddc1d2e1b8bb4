using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>Manages a shard's parked queues: the broker queues that hold the backlogs of its slow or failing lanes (see
/// <see cref="LaneParking"/>). Thread-safe.</summary>
/// <remarks>
/// <para>Such a lane takes a free queue, and another one when that is full. Some free queues are kept ready, because a
/// new one cannot be used at once. Further free queues are deleted when nobody has used them for a long time. The shard
/// owner's own session does that: it ends with the ownership, so it never deletes a queue of the next owner.</para>
/// <para>For each queue, a <see cref="ParkingNote"/> in the shard's index queue says which lane uses it. An owner gives
/// its notes higher versions than all that it found, and uses a queue only after the broker has confirmed the note. So
/// a late note of an earlier owner, which did not know that it had lost the shard, is recognised as old.</para>
/// <para>Before its first use, a queue has to accept a test message, because a queue whose broker was killed while
/// creating it exists without a leader. Such a queue is empty, so another queue replaces it.</para>
/// </remarks>
/// <seealso href="docs/decisions/0023-parked-queues.md"/>
internal sealed class ParkedQueues(
    ShardId shard, IBrokerSession session, ShardPublisher publisher, Action<Func<CancellationToken, Task>> track,
    ShardContext context)
{
    // The low bits of an index note's version count one owner's writes. Each new shard owner starts at the next
    // multiple of 2^32, above all earlier versions.
    private const int VersionBits = 32;

    private readonly Lock _gate = new();
    private readonly List<ParkedQueue> _all = [];
    private readonly string _index = context.Names.ParkedIndex(shard.Destination, shard.Shard);
    private long _lastVersion;
    private long _lastOrder;
    private bool _isOwned;

    /// <summary>Handles a message from the shard's index queue, which says which lane uses a parked queue. A current
    /// note is kept unacknowledged, so that the broker redelivers it to the shard's next owner. An invalid or outdated
    /// note is acknowledged, which removes it.</summary>
    public void Hold(BrokerMessage message)
    {
        lock (_gate)
        {
            if (!ParkingNote.TryRead(message.Body, out var note) || !TryHold(note, message))
                session.Acknowledge(message);
        }
    }

    /// <summary>Starts managing the queues. Call it once all notes have been read and no other node can own the
    /// shard.</summary>
    public void Own()
    {
        lock (_gate)
        {
            _isOwned = true;
            var highest = _all.Select(queue => queue.Note.Version).DefaultIfEmpty().Max();
            _lastOrder = _all.Select(queue => queue.Note.Order).DefaultIfEmpty().Max();
            _lastVersion = ((highest >> VersionBits) + 1) << VersionBits;
            var now = context.Time.GetTimestamp();
            foreach (var free in _all.Where(queue => queue.IsFree))
            {
                free.FreeSince = now;
                track(cancel => TryMakeAsync(free, cancel));
            }

            Reserve();
        }
    }

    /// <summary>Returns the queues that earlier owners filled and that are not being read yet, in order for each lane.
    /// Empty until all notes have been read.</summary>
    public IReadOnlyList<ParkedQueue> Found()
    {
        lock (_gate)
        {
            if (!_isOwned) return [];
            return
            [
                .. _all.Where(queue => !queue.IsFree && !queue.IsTaken && !queue.IsEnding)
                    .OrderBy(queue => queue.Note.Order),
            ];
        }
    }

    /// <summary>Marks queues as being read.</summary>
    public void Take(IEnumerable<ParkedQueue> found)
    {
        lock (_gate)
        {
            foreach (var queue in found) queue.IsTaken = true;
        }
    }

    /// <summary>Marks a queue as no longer being read. It may still have messages.</summary>
    public void Leave(ParkedQueue queue)
    {
        lock (_gate) queue.IsTaken = false;
    }

    /// <summary>Takes a queue for a lane. Returns when it can be used.</summary>
    public async ValueTask<ParkedQueue> TakeAsync(LaneName lane, string parking, CancellationToken cancel)
    {
        while (true)
        {
            ParkedQueue taken;
            lock (_gate)
            {
                taken = _all.Where(queue => queue.IsFree && !queue.IsEnding)
                    .OrderByDescending(queue => queue.Made is { IsCompletedSuccessfully: true })
                    .ThenByDescending(queue => queue.Held is not null)
                    .ThenBy(queue => queue.Note.Queue).FirstOrDefault() ?? Add();
                taken.IsTaken = true;
                Reserve();
            }

            if (!await TryMakeAsync(taken, cancel)) continue;
            lock (_gate)
                taken.Note = new ParkingNote(lane, parking, taken.Note.Queue, ++_lastOrder, ++_lastVersion);
            await WriteAsync(taken, cancel);
            return taken;
        }
    }

    /// <summary>Takes over a queue that an earlier owner filled.</summary>
    /// <param name="lane">The lane's name now.</param>
    public async ValueTask TakeOverAsync(ParkedQueue found, LaneName lane, CancellationToken cancel)
    {
        lock (_gate)
        {
            if (found.Note.Queue > 0) found.Note = found.Note with { Lane = lane, Version = ++_lastVersion };
        }

        if (found.Note.Queue > 0) await WriteAsync(found, cancel);
        await FindAsync(found, cancel);
        if (found.Note.Queue == 0) await context.InheritAsync(found.Name, cancel);
    }

    /// <summary>Counts the messages in the queue that have not been delivered to any consumer.</summary>
    public async ValueTask<long> CountAsync(ParkedQueue queue, CancellationToken cancel)
    {
        await FindAsync(queue, cancel); // declare the queue first, because counting a missing queue ends the session
        return await session.CountAsync(queue.Name, cancel);
    }

    /// <summary>Frees a queue that its lane has emptied.</summary>
    public void Free(ParkedQueue queue)
    {
        lock (_gate)
        {
            queue.FreeSince = context.Time.GetTimestamp();
            queue.IsTaken = false;
            if (queue.Note.Queue == 0)
            {
                End(queue); // a queue without a number is named after one parking, and is not reused
                return;
            }

            queue.Note = new ParkingNote(new LaneName("", ""), "", queue.Note.Queue, 0, ++_lastVersion);
        }

        track(cancel => WriteAsync(queue, cancel).AsTask());
    }

    /// <summary>Republishes the index notes that have been unacknowledged for a long time, because brokers limit that
    /// time. Deletes queues that have been free for a long time, but keeps <see cref="ShardLimits.SpareQueues"/> free
    /// ones.</summary>
    public void Tend()
    {
        lock (_gate)
        {
            if (!_isOwned) return;
            var now = context.Time.GetTimestamp();
            foreach (var queue in _all)
            {
                if (queue.Held is null || context.Time.GetElapsedTime(queue.HeldSince, now) < ShardLimits.HeldMax)
                    continue;
                queue.HeldSince = now; // reset the time, so that the next check does not publish the note again
                track(cancel => WriteAsync(queue, cancel).AsTask());
            }

            var spare = _all.Count(queue => queue.IsFree && !queue.IsEnding) - ShardLimits.SpareQueues;
            foreach (var queue in _all.OrderByDescending(queue => queue.Note.Queue).ToList())
            {
                if (spare <= 0) return;
                if (!queue.IsFree || queue.IsEnding || queue.Held is null
                    || context.Time.GetElapsedTime(queue.FreeSince, now) < ShardLimits.FreeMax) continue;
                End(queue);
                spare--;
            }
        }
    }

    private string NameOf(ParkingNote note) => note.Queue == 0
        ? context.Names.Parked(shard.Destination, shard.Shard, note.Lane.Endpoint, note.Lane.Tenant)
        : context.Names.Parked(shard.Destination, shard.Shard, note.Queue);

    private bool TryHold(ParkingNote note, BrokerMessage message)
    {
        var name = NameOf(note);
        var known = _all.Find(queue => queue.Name == name);
        if (known is null)
        {
            // An unknown queue's note comes from an earlier owner that did not know that it had lost the shard. Keep it
            // only if its queue has no number, because such a note may date from another number of shards.
            if (_isOwned && note.Queue > 0) return false;
            _all.Add(known = new ParkedQueue(name, note));
        }

        if (_isOwned && note.Version >= known.Note.Version && note != known.Note) return false;
        if (known.Held is { } held)
        {
            if (note.Version < held.Note.Version) return false;
            session.Acknowledge(held.Message);
        }

        known.Held = (note, message);
        known.HeldSince = context.Time.GetTimestamp();
        if (!_isOwned) known.Note = note;
        return true;
    }

    /// <summary>Keeps some free queues ready. Call it under the lock.</summary>
    private void Reserve()
    {
        for (var free = _all.Count(queue => queue.IsFree && !queue.IsEnding); free < ShardLimits.SpareQueues; free++)
        {
            var spare = Add();
            spare.Note = spare.Note with { Version = ++_lastVersion };
            spare.FreeSince = context.Time.GetTimestamp();
            track(async cancel =>
            {
                await WriteAsync(spare, cancel);
                await TryMakeAsync(spare, cancel);
            });
        }
    }

    private ParkedQueue Add()
    {
        var number = 1;
        while (_all.Exists(queue => queue.Note.Queue == number)) number++;
        var note = new ParkingNote(new LaneName("", ""), "", number, 0, 0);
        var added = new ParkedQueue(NameOf(note), note);
        _all.Add(added);
        return added;
    }

    /// <summary>Publishes the queue's note to the index, and waits for the broker's confirmation.</summary>
    private async ValueTask WriteAsync(ParkedQueue queue, CancellationToken cancel)
    {
        await publisher.SendAsync(_index, _ =>
        {
            lock (_gate) return queue.IsEnding ? null : queue.Note.Write(context.Node, shard);
        }, cancel);
    }

    /// <summary>Prepares an empty queue.</summary>
    /// <returns>False if the queue has no leader. It is then deleted.</returns>
    private Task<bool> TryMakeAsync(ParkedQueue queue, CancellationToken cancel)
    {
        lock (_gate) return queue.Made ??= MakeAsync();

        async Task<bool> MakeAsync()
        {
            await context.Broker.DeclareAsync(queue.Name, QueueUse.Parked, cancel);
            if (await context.Broker.HasLeaderAsync(queue.Name, cancel)) return true;
            context.ShardEvents.ParkedQueueReplaced(shard, queue.Name);
            lock (_gate)
            {
                End(queue);
                Reserve();
            }

            return false;
        }
    }

    /// <summary>Declares a queue that an earlier owner filled. It is known to have had a leader, so that is not
    /// tested.</summary>
    private Task FindAsync(ParkedQueue queue, CancellationToken cancel)
    {
        lock (_gate) return queue.Made ??= DeclareAsync();

        async Task<bool> DeclareAsync()
        {
            await context.Broker.DeclareAsync(queue.Name, QueueUse.Parked, cancel);
            return true;
        }
    }

    /// <summary>Starts deleting a queue and its note. Call it under the lock.</summary>
    private void End(ParkedQueue queue)
    {
        queue.IsEnding = true;
        track(async cancel =>
        {
            if (queue.Made is not { } made || await made)
            {
                await session.DeleteAsync(queue.Name, cancel);
                context.ShardEvents.ParkedQueueEnded(shard, queue.Name);
            }
            else await DeleteLostAsync(queue, cancel);
            lock (_gate)
            {
                _all.Remove(queue);
                if (queue.Held is { } held) session.Acknowledge(held.Message);
            }
        });
    }

    /// <summary>Deletes a queue that has no leader.</summary>
    /// <remarks>RabbitMQ blocks the session for some seconds while it searches for a leader. The owner's session must
    /// keep proving that it is alive, so the deletion gets a session of its own. If the shard changes hands meanwhile,
    /// the next owner does not use the queue before that search is over.</remarks>
    private async ValueTask DeleteLostAsync(ParkedQueue queue, CancellationToken cancel)
    {
        await using var own = await context.Broker.OpenSessionAsync(cancel);
        await own.DeleteAsync(queue.Name, cancel);
    }
}
