using Weir.Node.Operate.Requests;
using Weir.Routing.Cluster.Membership;

namespace Weir.Node.Operate.Nodes;

/// <summary>Filters and sorts the nodes or lanes of a fleet, and cuts one page out of them.</summary>
internal static class PagedCluster
{
    /// <summary>The sort keys for nodes. Text sorts in ascending and numbers in descending order. A key is never
    /// null.</summary>
    private static readonly Dictionary<string, Func<MemberView, NodeNames, IComparable>> MemberKeys = new()
    {
        ["node"] = (member, names) => NodeOrder.GetNameKey(names.Of(member.Id)),
        ["state"] = (member, _) => NodesCommand.StateOf(member).Text,
        ["roles"] = (member, _) => string.Join(',', member.Roles),
        ["version"] = (member, _) => member.Version,
        ["shards"] = (member, _) => -member.Shards,
        ["lanes"] = (member, _) => -member.Lanes,
        ["spool"] = (member, _) => -(member.Spool?.Bytes ?? 0),
        ["budget"] = (member, _) => member.Spool is { BytesMax: > 0 } one ? -(double)one.Bytes / one.BytesMax : 0d,
        ["health"] = (member, _) => NodesCommand.HealthOf(member).Text,
    };

    private static readonly Dictionary<string, Func<LaneView, NodeNames, IComparable>> LaneKeys = new()
    {
        ["endpoint"] = (lane, _) => lane.Endpoint,
        ["tenant"] = (lane, _) => lane.Tenant,
        ["node"] = (lane, names) => NodeOrder.GetNameKey(names.Of(lane.Node)),
        ["state"] = (lane, _) => LanesCommand.StateOf(lane).Text,
        ["backlog"] = (lane, _) => -lane.BacklogBytes,
        ["lag"] = (lane, _) => -lane.LagSeconds,
        ["rate"] = (lane, _) => -lane.BytesPerSecond,
        ["error"] = (lane, _) => lane.LastError,
    };

    public static IReadOnlyCollection<string> GetSortKeys(string list) =>
        list == ClusterQuery.Lanes ? LaneKeys.Keys : MemberKeys.Keys;

    public static ClusterAnswer Of(ClusterAnswer all, ClusterQuery query)
    {
        var names = AdminClient.NamesOf(all.Members);
        if (query.Node == "self") query = query with { Node = all.Node };
        var members = query.List == ClusterQuery.Members ? FindMembers(all, query, names) : [];
        var lanes = query.List == ClusterQuery.Lanes ? FindLanes(all, query, names) : [];
        var matched = members.Count + lanes.Count;
        var offset = query.GetOffset(matched);
        var page = all with
        {
            Members = [.. members.Skip(offset).Take(query.Limit)], Lanes = [.. lanes.Skip(offset).Take(query.Limit)],
        };
        var named = (query.List == ClusterQuery.Names ? all : page).Members.Select(member => member.Id)
            .Concat(page.Lanes.Select(lane => lane.Node)).Concat(all.Shards.Select(shard => shard.Owner))
            .Concat(all.Broker?.Troubles.Select(trouble => trouble.Node) ?? []).Where(id => id.Length > 0);
        return page with
        {
            Page = new ClusterPage(
                offset, matched, all.Members.Count, all.Lanes.Count, named.Distinct().ToDictionary(id => id, names.Of),
                all.Lanes.GroupBy(lane => lane.Destination)
                    .ToDictionary(group => group.Key, group => group.Sum(lane => lane.BytesPerSecond))),
        };
    }

    private static List<MemberView> FindMembers(ClusterAnswer all, ClusterQuery query, NodeNames names)
    {
        var key = MemberKeys.GetValueOrDefault(query.Sort, (member, _) => NodeOrder.GetRank(member));
        return
        [
            .. all.Members.Where(member => Matches(
                    query, member.Id, names.Of(member.Id), member.Version, string.Join(',', member.Roles),
                    NodesCommand.StateOf(member).Text, NodesCommand.HealthOf(member).Text))
                .OrderBy(member => key(member, names)).ThenBy(member => NodeOrder.GetNameKey(names.Of(member.Id))),
        ];
    }

    private static List<LaneView> FindLanes(ClusterAnswer all, ClusterQuery query, NodeNames names)
    {
        var key = LaneKeys.GetValueOrDefault(query.Sort, (lane, _) => LanesCommand.IsTroubled(lane) ? 0 : 1);
        return
        [
            .. all.Lanes.Where(lane => Matches(
                    query, lane.Node, names.Of(lane.Node), lane.Endpoint, lane.Tenant,
                    LanesCommand.StateOf(lane).Text, lane.LastError))
                .OrderBy(lane => key(lane, names)).ThenBy(lane => NodeOrder.GetNameKey(names.Of(lane.Node)))
                .ThenBy(lane => lane.Id, StringComparer.Ordinal).ThenBy(lane => lane.Partition),
        ];
    }

    private static bool Matches(ClusterQuery query, string node, params string[] texts) =>
        (query.Node.Length == 0 || query.Node == node)
        && texts.Any(text => text.Contains(query.Filter, StringComparison.OrdinalIgnoreCase));
}
