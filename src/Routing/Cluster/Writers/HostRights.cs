using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Restricts the messages of hosts. A host may report only on itself, under its enrolled name. It cannot query
/// other nodes, read their lines, pause their lanes or pose as a writer.</summary>
internal static class HostRights
{
    private static readonly Refusal OtherId = Refusals.Of("other_name",
        "the writer rejected a message that a host sent as another node",
        "check what runs on that host, and revoke it with `weir cluster revoke`");

    private static readonly Refusal NoOperator = Refusals.Of("not_an_operator",
        "the writer rejected a host's request to other nodes", "this requires an operator token");

    /// <summary>Whether a node may send for a tenant. A node whose enrolment names no tenant may send for all of
    /// them.</summary>
    public static bool IsEnrolledFor(NodeState node, string tenant) =>
        node.GrantedTenants.Count == 0 || node.GrantedTenants.Contains(tenant);

    /// <summary>Checks a host's message. In a state, it removes the fields that only a writer may set, and replaces
    /// opaque endpoint names with the real ones.</summary>
    /// <returns>Null if the host may send the message.</returns>
    public static Refusal? Confine(NodeMessage message, Envelope envelope, Caller host, Directories directories)
    {
        if (message.From != host.Id) return OtherId;
        var isAddressed = envelope.To.Length > 0;
        switch (message.BodyCase)
        {
            case NodeMessage.BodyOneofCase.Answer or NodeMessage.BodyOneofCase.TailLines when isAddressed:
            case NodeMessage.BodyOneofCase.AlertCounts when isAddressed:
                return null;
            case NodeMessage.BodyOneofCase.Goodbye when !isAddressed:
                message.Goodbye.LostWriter = "";
                return null;
            case NodeMessage.BodyOneofCase.State when !isAddressed:
                if (envelope.Message.Length > MembershipLimits.StateBytesMax)
                    return Refusals.OfMalformed("too_large", $"a state of {envelope.Message.Length} bytes");
                Confine(message.State, host, directories);
                return null;
            default:
                return NoOperator;
        }
    }

    private static void Confine(NodeState state, Caller host, Directories directories)
    {
        (state.Name, state.Broker, state.ShardCount) = (host.Name, null, 0);
        if (state.KeyFingerprint.Length > MembershipLimits.IdLengthMax) state.KeyFingerprint = ""; // writers store it
        state.Roles.Clear();
        state.Roles.Add(NodeSelf.Agent);
        state.GrantedTenants.Clear();
        state.GrantedTenants.Add(host.Tenants);
        var paused = state.Pauses.Where(pause => pause.IsPaused).Select(pause => pause.Lane).ToHashSet();
        foreach (var lane in state.Lanes)
        {
            lane.IsPausedOnHost =
                paused.Count > 0 && paused.Contains(LanePauses.IdOf(lane.Destination, lane.Endpoint, lane.Tenant));
        }

        state.Pauses.Clear();
        state.Shards.Clear();
        state.ConfiguredLanes.Clear();
        foreach (var destination in state.Destinations)
        {
            destination.PushedTo = directories.Reveal(destination.Endpoints.FirstOrDefault(""))?.Destination ?? "";
            destination.Endpoints.Clear();
        }

        Reveal(state, directories);
    }

    /// <summary>Replaces the opaque endpoint names in a state with the real ones. A lane then has the same id on the
    /// host and on the writers, which pause and retry it.</summary>
    public static void Reveal(NodeState state, Directories directories)
    {
        foreach (var lane in state.Lanes)
        {
            (lane.SpooledAs, lane.PushedTo) = ("", "");
            if (directories.Reveal(lane.Endpoint) is not var (destination, shown)) continue;
            var hidden = $": {lane.Endpoint}";
            (lane.SpooledAs, lane.Endpoint) = (lane.Endpoint, shown);
            if (destination != lane.Destination) lane.PushedTo = destination;
            // A destination's health text begins with the name of the failing endpoint.
            var revealed = $": {DisplayUrl.ShowEndpoint(shown)}";
            foreach (var troubles in (ReadOnlySpan<IList<string>>)[state.Unhealthy, state.Degraded])
                for (var i = 0; i < troubles.Count; i++)
                    troubles[i] = troubles[i].Replace(hidden, revealed, StringComparison.Ordinal);
        }
    }
}
