using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Delivery.Pushing.SetAside;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>Chooses and creates the runner of a lane, and holds the state that all runners share.</summary>
/// <param name="fleet">Null on a standalone node.</param>
/// <param name="random">Seeds the runners.</param>
internal sealed class RunnerFactory(
    ISpool spool, Committer committer, PushingContext context, FragmentRoute? fleet, Random random)
{
    public TenantGates Tenants { get; } = new(context.Time);

    public SetAsideLanes SetAside { get; } = new(spool, committer, context.Encoders);

    public DiscardMarks Discards { get; } = new(spool.PositionsAtOpen, committer);

    /// <returns>Null if the lane's endpoint is not configured, unless the fleet forwards the lane or a load balancer
    /// moves it to other backends.</returns>
    public LaneRunner? Create(Lane lane, DestinationSettings settings)
    {
        var seeded = new Random(random.Next());
        var endpoint = settings.EndpointOf(lane.Key.Endpoint);
        if (settings.Router is not null && endpoint is null)
            return new LaneMover(lane, settings, context, Tenants, seeded);

        var canSetAside = !lane.Key.IsUnassigned
            && FragmentKinds.Of(lane.Key.Destination) is FragmentKind.LokiPush or FragmentKind.RemoteWrite;
        ILaneQueue queue = canSetAside ? new SetAsideQueue(lane, SetAside, Discards, context.Time) : lane;
        if (fleet is not null && fleet.Forwards(lane.Key)) return fleet.CreateForwarder(queue, context, seeded);

        // A node in a fleet also pushes directly, for fragments that it stored before it joined.
        if (endpoint is null) return null;
        var gate = Tenants.Of(lane.Key with { Endpoint = endpoint.Name }, endpoint);
        return LanePusher.Create(queue, endpoint, context, gate, seeded);
    }
}
