using Weir.Protocol.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Bodies;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>The lane, settings and services that a backend works with.</summary>
/// <param name="Shared">The state that is shared with the other lanes of the endpoint and tenant.</param>
internal sealed record BackendContext(
    ILaneQueue Queue, EndpointSettings Endpoint, SharedState Shared, PushingContext Writer, Random Random)
{
    public LaneKey Lane => Queue.Key;

    /// <summary>The tenant that the pushes are sent for.</summary>
    public string Tenant => Endpoint.ResolveTenant(Lane.Tenant);

    public TimeProvider Time => Writer.Time;

    /// <inheritdoc cref="EntryDecoder"/>
    public PushEntries? Decode(IReadOnlyList<Fragment> fragments) =>
        PushEntries.Read(FragmentKinds.Of(Lane.Destination), fragments, Writer.Encoders);
}
