using System.Runtime.CompilerServices;
using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Loops;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing.Sending;

/// <summary>The services that all lane writers of a process share.</summary>
/// <param name="Supervisor">The parent of the writers' loops in the actor tree.</param>
internal record PushingContext(Supervisor Supervisor, NodeEvents Events, TimeProvider Time)
{
    private readonly ConditionalWeakTable<IPushClient, PathOutages> _paths = [];

    public LaneEvents LaneEvents { get; } = new(Events);

    public LookupEvents LookupEvents { get; } = new(Events);

    public SnappyEncoders Encoders { get; } = new();

    /// <summary>Logs the entries that endpoints reject. The creator of this context disposes of it.</summary>
    public RefusalLog Refusals { get; } = new(new LaneEvents(Events), Time);

    /// <summary>Lanes that operators have paused.</summary>
    public LanePauses Pauses { get; init; } = new(Time);

    /// <summary>Returns the record of an endpoint's outages. It lasts as long as the endpoint's client, so a
    /// reconfigured endpoint gets a new one.</summary>
    public PathOutages GetPath(EndpointSettings endpoint) =>
        _paths.GetValue(endpoint.Client, _ => new PathOutages(Time));
}
