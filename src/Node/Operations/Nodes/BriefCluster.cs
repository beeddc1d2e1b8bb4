using Weir.Node.Operations.Requests;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operations.Nodes;

/// <summary>Of a large fleet, what an operator should look at. Thousands of rows would take seconds, and hide the few
/// that matter.</summary>
internal static class BriefCluster
{
    /// <summary>Nodes of a fleet that is given whole. One on a broker has no more.</summary>
    public const int WholeMax = MembershipLimits.MembersMax;

    /// <summary>Nodes in trouble that are given of a larger one, and as many lanes.</summary>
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
