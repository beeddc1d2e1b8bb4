using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Answers the questions that stops, limits and side lanes ask about a node's backlogs.</summary>
internal static class BacklogQueries
{
    /// <summary>Captures the backlogged lanes of the destinations in which an endpoint has a limit.</summary>
    /// <returns>The lanes, and the lowest <c>max_bytes</c> of all endpoints.</returns>
    public static (List<LaneSnapshot> Lanes, long LimitMin) CaptureLimited(this LaneSet lanes)
    {
        var found = new List<LaneSnapshot>();
        var limitMin = long.MaxValue;
        foreach (var destination in lanes.ListDestinations())
        {
            var routes = lanes.GetRoutes(destination);
            if (routes.All(route => route.Limit == default)) continue;
            foreach (var route in routes)
            {
                if (route.Limit.BytesMax > 0) limitMin = Math.Min(limitMin, route.Limit.BytesMax);
                found.AddRange(lanes.Capture(destination, route));
            }
        }

        return (found, limitMin);
    }

    /// <summary>Whether a lane of the destination has a backlog and makes progress. A lane that waits for older
    /// fragments of other lanes makes progress only if each of those lanes does.</summary>
    public static bool IsDraining(this LaneSet lanes, string destination)
    {
        var backlogs = lanes.Read(key => key.Destination == destination);
        return backlogs.Exists(lane => lane.IsDraining && (!lane.IsAtBarrier || AreAheadDraining(lane.Key)));

        bool AreAheadDraining(LaneKey waiting) => backlogs
            .Where(lane => lane.Key.Whole == waiting.Whole)
            .Where(lane => PartitionNumber.Follows(waiting.Partition, lane.Key.Partition))
            .All(lane => lane.IsDraining);
    }

    /// <summary>Measures the bytes of lines in a tenant's shared lanes, at the endpoint that has the most. An endpoint
    /// that has failed or is paused does not count while another works.</summary>
    public static long MeasureShared(this LaneSet lanes, string destination, string tenant)
    {
        long? working = null;
        var failed = 0L;
        var routes = lanes.GetRoutes(destination);
        foreach (var route in routes.Count > 0 ? routes : LaneSet.Placeholders)
        {
            var rule = route.GetRule(tenant);
            if (rule == TenantRule.Skip) continue;
            var shared = lanes.ReadGroup(new(destination, route.Name, tenant, 0));
            shared.RemoveAll(lane => lane.Key.Side > 0 || lane.Key.IsSetAside);
            var bytes = shared.Sum(lane => lane.LineBytes);
            var isWorking = rule == TenantRule.Send && shared.TrueForAll(lane => lane.IsWorking);
            if (isWorking) working = Math.Max(working ?? 0, bytes);
            else failed = Math.Max(failed, bytes);
        }

        return working ?? failed;
    }

    /// <returns>The age of the oldest fragment in a side lane of any endpoint; null if there is none.</returns>
    public static TimeSpan? FindSideAge(this LaneSet lanes, string destination, string tenant, int side)
    {
        if (lanes.Stale.NeedsReload) return TimeSpan.MaxValue; // the spool may have fragments that the lanes lack
        return lanes.Read(key => key.Side == side && key.Tenant == tenant && key.Destination == destination)
            .Max(lane => (TimeSpan?)lane.OldestAge);
    }
}
