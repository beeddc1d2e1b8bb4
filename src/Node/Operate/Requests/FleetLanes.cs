using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Operate.Requests;

/// <summary>Collects the states of a fleet's nodes with their complete lists of lanes, from which the tenants are
/// listed. Another writer also reports an idle lane for each tenant that its endpoints configure.</summary>
internal static class FleetLanes
{
    /// <summary>The maximum number of nodes that are asked for all their lanes. Each answer can be megabytes
    /// long.</summary>
    private const int AskedMax = 64;

    /// <param name="directories">Null unless this node is a writer of a fleet.</param>
    public static Task<NodeState[]> ListAsync(
        Participation cluster, Roster roster, Directories? directories, CancellationToken cancel)
    {
        var members = roster.Nodes.Where(member => member.IsShown)
            .OrderByDescending(IsOtherWriter).ThenByDescending(member => member.State.LanesOmitted);
        return Task.WhenAll(members.Select(ReadAsync));

        bool IsOtherWriter(Member member) => member.IsWriter && member.Id != cluster.Self.Id;

        // Asks a node for all its lanes. If it does not answer, its published state is used, which has only the largest
        // lanes.
        async Task<NodeState> ReadAsync(Member member, int rank)
        {
            var hasMore = member.State.LanesOmitted > 0 || IsOtherWriter(member);
            if (!hasMore || !member.IsLive || rank >= AskedMax) return member.State;
            var answer = await cluster.Requests.AskAsync(member.Id, new Request { ListLanes = new() }, cancel);
            if (answer.IsError) return member.State;
            try
            {
                var state = NodeState.Parser.ParseFrom(answer.Json.Span);
                if (!member.IsWriter) state.ConfiguredLanes.Clear();
                if (directories is not null) HostRights.Reveal(state, directories);
                return state;
            }
            catch (InvalidProtocolBufferException)
            {
                return member.State;
            }
        }
    }
}
