using Weir.Node.Operate.Requests;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Nodes;

/// <summary>Reduces the cluster view of a large fleet to its writers and its troubled nodes and lanes. Thousands of
/// rows would take seconds, and hide the few that matter.</summary>
internal static class BriefCluster
{
    /// <summary>A fleet with at most this many nodes is listed in full. A RabbitMQ fleet is never larger.</summary>
    public const int WholeMax = MembershipLimits.MembersMax;

    /// <summary>The maximum number of troubled nodes, and of troubled lanes, that are listed for a larger
    /// fleet.</summary>
    public const int TroubledMax = 100;

    public static ClusterAnswer Of(ClusterAnswer all)
    {
        if (all.Members.Count <= WholeMax) return all;
        var troubled = all.Lanes.Where(LanesCommand.IsTroubled).OrderByDescending(lane => lane.LagSeconds).ToList();
        var lanes = troubled.Take(TroubledMax).ToList();
        var wanted = all.Members.Where(IsTroubled).OrderBy(NodesCommand.IsLive).Take(TroubledMax)
            .Select(member => member.Id).Concat(lanes.Select(lane => lane.Node)).ToHashSet(StringComparer.Ordinal);
        var members = all.Members
            .Where(member => wanted.Contains(member.Id) || member.Roles.Contains(NodeSelf.Writer)).ToList();
        return all with
        {
            Members = members,
            Lanes = lanes,
            LeftOut = new LeftOutOfCluster(
                all.Members.Count - members.Count,
                all.Members.Count(NodesCommand.IsLive) - members.Count(NodesCommand.IsLive),
                all.Members.Count(IsTroubled) - members.Count(IsTroubled), troubled.Count - lanes.Count),
        };
    }

    public static bool IsTroubled(MemberView member) => member.IsAbsenceProblem
        || member is not ({ IsRetired: true } or { Condition: MemberCondition.Left } or
        {
            Condition: MemberCondition.Alive, IsHealthy: true, IsDraining: false, Degraded.Count: 0,
            Spool: null or { IsHealthy: true },
        });
}
