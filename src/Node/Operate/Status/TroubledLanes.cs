using Weir.Node.Operate.Nodes;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Status;

/// <summary>The rows of the lane table in <c>weir status</c>.</summary>
internal static class TroubledLanes
{
    /// <returns>One row for each troubled lane and state, summed over its nodes. The longest lag comes first.</returns>
    public static List<LaneView> Summarize(IEnumerable<LaneView> lanes, NodeNames names) =>
    [
        .. from lane in lanes
           where LanesCommand.IsTroubled(lane)
           orderby lane.LagSeconds descending
           group lane by (lane.Id, lane.State, lane.SetAsideStream) into parts
           let first = parts.First()
           let others = parts.DistinctBy(part => part.Node).Count() - 1
           select first with
           {
               Node = others > 0 ? $"{names.Of(first.Node)} +{others}" : first.Node,
               BacklogFragments = parts.Sum(part => part.BacklogFragments),
               BacklogBytes = parts.Sum(part => part.BacklogBytes),
               BytesPerSecond = parts.Sum(part => part.BytesPerSecond),
               RefusedEntries = parts.Sum(part => part.RefusedEntries),
               Storms = null, // storms are not errors, and a problem or note above the table reports them
           },
    ];
}
