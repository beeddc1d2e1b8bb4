using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Adds facts to a lane's fault that need a view of the whole cluster: the consequences of its backlog, and
/// the other endpoints that the backlog could move to.</summary>
internal static class BacklogAdvice
{
    private const int SourcesMax = 5;

    /// <param name="parts">The same lane on all nodes.</param>
    public static Fault AddFacts(Fault fault, ClusterFacts facts, LaneView lane, LaneView[] parts)
    {
        var others = ListOtherEndpoints(facts, lane);
        fault = fault.Kind == LaneFaults.Orphaned
            ? fault.With(others.Count == 1 ? "endpoint" : "endpoints", string.Join(" or ", others))
            : fault.With("can_move", others.Count > 0)
                .With("can_retarget", !facts.HasBroker && lane.Key.Tenant.Length > 0);
        // The endpoint skips this tenant, so suggest the only other endpoint: the tenant has probably moved there.
        if (fault[LaneFaults.IsSkipped].Length > 0 && others.Count == 1) fault = fault.With("target", others[0]);
        if (parts.SelectMany(part => part.BlockedSources).Distinct().ToList() is [_, ..] sources)
        {
            var offersDiscard = fault.Kind == LaneFaults.TenantHeld || fault.Kind == LaneFaults.Unrouted;
            return (fault with { Level = FaultLevel.Error })
                .With("blocked", string.Join(", ", sources.Take(SourcesMax)))
                .With("blocks_more", sources.Count > SourcesMax)
                .With("can_discard", !offersDiscard && lane.Endpoint != LaneKey.Broker)
                .With("can_drop", others.Count > 0
                    && lane is { KnownState: LaneState.Retrying, IsPaused: false, DroppedEntries: 0 }
                    && !lane.Endpoint.StartsWith('@'));
        }

        if (parts.Sum(part => part.DroppedEntries) is > 0 and var dropped)
            return fault.With("dropped", Counted.Of(dropped, [lane.Destination]));

        // Omit the forecast of a full spool while the lane is catching up after a log storm. The forecast is based on
        // the spool's growth in the last five minutes, and so is outdated.
        if (lane.Storms?.Count > 0 && StormAdvice.EstimateSeconds(facts, lane.Id) is not null) return fault;
        return lane.KnownState != LaneState.Orphaned && parts.Min(part => part.SpoolFullInSeconds) is { } seconds
            ? fault.With("full_in", (long)seconds) : fault;
    }

    /// <summary>Lists the endpoints that the backlog could move to. There are none with RabbitMQ, whose backlogs cannot
    /// be moved.</summary>
    private static List<string> ListOtherEndpoints(ClusterFacts facts, LaneView lane) => facts.HasBroker ? [] :
    [
        .. facts.Destinations.Where(one => one.Id == lane.Destination).SelectMany(one => one.Endpoints)
            .Where(endpoint => endpoint != lane.Endpoint),
    ];
}
