using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Rollouts;

/// <summary>On a writer, reads why a managed host does not run a revision.</summary>
internal static class HostFailure
{
    public static Fault Read(Member host)
    {
        var managed = host.State.Managed;
        if (managed.Fault is null) return NodeFaults.UpgradeNeeded.Create();
        var fault = FaultMessages.Read(managed.Fault);
        if (fault.Kind != RolloutFaults.Undeliverable || fault["lane"].Length == 0) return fault;
        // Fill in the id of the lane, which the remedy names. The host cannot do that, because the id depends on the
        // name of the endpoint, which only writers know.
        var lanes = host.State.Lanes
            .Where(lane => lane.Destination == fault.Subject && lane.Tenant == fault["tenant"]
                && fault["endpoints"].Split(' ').Contains(lane.SpooledAs.Length > 0 ? lane.SpooledAs : lane.Endpoint))
            .Select(lane => LanePauses.IdOf(
                lane.PushedTo.Length > 0 ? lane.PushedTo : lane.Destination, lane.Endpoint, lane.Tenant));
        // Name only the first lane. The remedy is `weir lanes move`, and moving one lane moves its lines for all
        // endpoints that share these lines.
        return fault.With("lane", lanes.FirstOrDefault());
    }
}
