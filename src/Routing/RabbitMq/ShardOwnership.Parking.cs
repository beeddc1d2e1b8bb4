using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.RabbitMq;

internal sealed partial class ShardOwnership
{
    /// <summary>Resumes the lanes whose backlog an earlier owner of the shard left in separate broker queues (see
    /// <see cref="LaneParking"/>). If a lane's endpoint is not configured, its fragments wait until it is, or until an
    /// operator discards them.</summary>
    private void ResumeParked()
    {
        // Group by the endpoint's current name, so that queues under an earlier name are read with the rest, in order.
        foreach (var found in _parked.Found().GroupBy(queue =>
            (_settings.EndpointOf(queue.Note.Lane.Endpoint)?.Name, queue.Note.Lane.Tenant)))
        {
            if (found.Key.Name is not { } name) continue;
            var work = _lanes.Of(_settings.EndpointOf(name)!, found.Key.Tenant);
            if (work.Lane.Route != LaneRoute.Direct) continue; // resumed later, when the current parking has ended
            ParkedQueue[] queues = [.. found];
            _parked.Take(queues);
            Park(work, new LaneName(name, found.Key.Tenant), queues);
        }
    }

    /// <summary>Parks lanes without progress, and slow lanes that hold up others: diverts their fragments to separate
    /// broker queues (see <see cref="LaneParking"/>).</summary>
    private void LookAtLanes()
    {
        var lanes = _lanes.All;
        var isFull = IsFull;
        var isAnyIdle = isFull && lanes.Any(lane => lane.Lane.IsEmpty);
        foreach (var work in lanes)
        {
            if (work.Lane.Route == LaneRoute.Parked || !IsInTheWay(work.Lane.Pressure(), isFull, isAnyIdle)) continue;
            var name = new LaneName(work.Lane.Key.Endpoint, work.Lane.Key.Tenant);
            Park(work, name, []);
        }
    }

    private static bool IsInTheWay(in LanePressure lane, bool isFull, bool isAnyIdle) =>
        lane.Stuck >= ShardLimits.TroubleMax || lane.Oldest >= ShardLimits.HeldMax
        || (isFull && lane.Stuck >= ShardLimits.StuckMax)
        || (isAnyIdle && lane.Oldest >= ShardLimits.HoldUpMax);

    private void Park(LaneWork work, LaneName name, IReadOnlyList<ParkedQueue> found)
    {
        var now = _context.Time.GetUtcNow();
        var age = found.Count > 0 ? ParkingId.AgeOf(found[0].Note.Parking, now) : TimeSpan.Zero;
        if (!work.Lane.Park(age)) return; // it is parked already
        // If an earlier owner parked the lane, reuse its parking id, because the index notes and the fragments that are
        // already parked carry that id.
        var id = found.Count > 0 ? found[^1].Note.Parking : ParkingId.New(now, _context.Random);
        var next = new LaneParking(
            _shard, name, id, found, work, _parked, _publisher, _parkingOwner, _context);
        var before = work.Parking;
        work.Parking = WorkAsync(async cancel =>
        {
            await before;
            await next.RunAsync(cancel);
        });
    }

    /// <summary>Runs the work until the ownership ends. When it loses the broker, the ownership ends too.</summary>
    private async Task WorkAsync(Func<CancellationToken, Task> work)
    {
        var isDone = false;
        try
        {
            await work(_kill.Token);
            isDone = true;
        }
        catch (BrokerSessionLostException lost)
        {
            _lost ??= lost;
        }
        catch (OperationCanceledException) when (_kill.IsCancellationRequested)
        {
            // The ownership has ended.
        }
        finally
        {
            if (!isDone) _ending.Cancel();
        }
    }
}
