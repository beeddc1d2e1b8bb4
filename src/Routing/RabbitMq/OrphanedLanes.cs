using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

/// <summary>The lanes of a shard that still have fragments in their own broker queues (see <see cref="LaneParking"/>),
/// although their endpoint is not configured. The fragments wait until it is configured, or until an operator discards
/// them.</summary>
internal sealed class OrphanedLanes(
    ShardId shard, DestinationSettings settings, ParkedQueues parked, ShardContext context)
{
    private readonly HashSet<LaneName> _said = [];
    // average message size, by queue
    private readonly Dictionary<string, long> _bytesOfOne = new(StringComparer.Ordinal);
    private IReadOnlyList<LaneStatus> _statuses = [];

    /// <summary>The status of each orphaned lane at the last count.</summary>
    public IReadOnlyList<LaneStatus> Statuses => Volatile.Read(ref _statuses);

    public async ValueTask CountAsync(CancellationToken cancel)
    {
        var statuses = new List<LaneStatus>();
        foreach (var found in Found())
        {
            var (fragments, bytes) = (0L, 0L);
            foreach (var queue in found)
            {
                var count = await parked.CountAsync(queue, cancel);
                fragments += count;
                if (count > 0) bytes += count * await MeasureAsync(queue, cancel);
            }

            var lane = KeyOf(found.Key);
            var age = ParkingId.AgeOf(found.First().Note.Parking, context.Time.GetUtcNow());
            statuses.Add(new LaneStatus(lane, LaneState.Orphaned, fragments, bytes, age, 0, 0, "", null)
                .With(LaneFaults.Orphaned.Create()));
            if (_said.Add(found.Key)) context.LaneEvents.LaneOrphaned(lane, fragments, bytes);
        }

        Volatile.Write(ref _statuses, statuses);
    }

    /// <summary>Discards the fragments of a lane and counts them as dropped. After a cancellation, the remaining
    /// fragments stay.</summary>
    /// <param name="id">As in <see cref="LanePauses.IdOf(in LaneKey)"/>.</param>
    /// <returns>The number of entries that were discarded.</returns>
    public async ValueTask<long> DiscardAsync(string id, CancellationToken cancel)
    {
        var entries = 0L;
        foreach (var found in Found().Where(found => LanePauses.IdOf(KeyOf(found.Key)) == id))
        {
            foreach (var queue in found)
            {
                parked.Take([queue]);
                var (removed, isEmpty) = await EmptyAsync(queue, found.Key, cancel);
                entries += removed;
                if (isEmpty) parked.Free(queue);
                else parked.Leave(queue);
            }
        }

        return entries;
    }

    private IEnumerable<IGrouping<LaneName, ParkedQueue>> Found() => parked.Found()
        .Where(queue => settings.EndpointOf(queue.Note.Lane.Endpoint) is null).GroupBy(queue => queue.Note.Lane);

    private LaneKey KeyOf(LaneName lane) => new(shard.Destination, lane.Endpoint, lane.Tenant, shard.Shard);

    /// <summary>Estimates the average size of a queue's messages. The broker reports only their number, so the first
    /// few are read once.</summary>
    /// <returns>0 when it is not known yet.</returns>
    private async ValueTask<long> MeasureAsync(ParkedQueue queue, CancellationToken cancel)
    {
        if (_bytesOfOne.TryGetValue(queue.Name, out var known)) return known;
        try
        {
            await using var session = await context.Broker.OpenSessionAsync(cancel);
            await session.ConsumeAsync(queue.Name, QueueUse.Parked, cancel);
            var (count, bytes) = (0, 0L);
            for (; count < BrokerLimits.InHandMax(QueueUse.Parked); count++)
            {
                if (await session.TryReadAsync(context.Time, cancel) is not { } message) break;
                bytes += message.Body.Length;
            }

            return count == 0 ? 0 : _bytesOfOne[queue.Name] = bytes / count;
        }
        catch (BrokerSessionLostException)
        {
            return 0; // the lost session is already logged; the next count tries again
        }
    }

    private async ValueTask<(long Entries, bool IsEmpty)> EmptyAsync(
        ParkedQueue queue, LaneName lane, CancellationToken cancel)
    {
        var entries = 0L;
        try
        {
            await using var session = await context.Broker.OpenSessionAsync(cancel);
            await session.ConsumeAsync(queue.Name, QueueUse.Parked, cancel);
            while (true)
            {
                if (await session.TryReadAsync(context.Time, cancel) is { } message)
                {
                    if (FragmentMessage.TryRead(message.Body, out var fragment, out _))
                    {
                        var header = fragment.Header;
                        entries += header.EntryCount;
                        context.LaneEvents.EntriesDropped(
                            shard.Destination, lane.Endpoint, lane.Tenant, DropReason.Discarded, header.EntryCount,
                            header.LineBytes);
                        context.Ledger.Discarded(lane.Endpoint, fragment);
                    }

                    session.Acknowledge(message);
                }
                else if (await session.InspectAsync(queue.Name, cancel) is { Unread: 0, IsOwn: true })
                    return (entries, true);
            }
        }
        catch (BrokerSessionLostException)
        {
            return (entries, false); // the lost session is already logged
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            return (entries, false);
        }
    }
}
