using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Nodes;

/// <summary>The order in which a terminal and the web UI list nodes.</summary>
internal static class NodeOrder
{
    /// <summary>Nodes in trouble come first, then writers, stopped hosts, healthy hosts and retired ones.</summary>
    public static int GetRank(MemberView member) => member switch
    {
        { IsRetired: true } => 5,
        { IsAbsenceProblem: true } or { Condition: MemberCondition.Gone } => 0,
        { Condition: MemberCondition.Alive, IsHealthy: false } => 0,
        _ when BriefCluster.IsTroubled(member) => 1,
        _ when member.Roles.Contains(NodeSelf.Writer) => 2,
        { Condition: MemberCondition.Left } => 3,
        _ => 4,
    };

    /// <summary>Pads a trailing number, so that web-9 sorts before web-10.</summary>
    public static string GetNameKey(string name)
    {
        var stem = name.AsSpan().TrimEnd("0123456789").Length;
        return stem == name.Length ? name : name[..stem] + name[stem..].PadLeft(10, '0');
    }
}
