using Weir.Routing.Delivery.Fragments;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Actors;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Delivery.Writers.Sending;

/// <summary>What the writers of a process share.</summary>
/// <param name="Supervisor">The parent of what they run.</param>
internal record WriterContext(Supervisor Supervisor, NodeEvents Events, TimeProvider Time)
{
    public LaneEvents LaneEvents { get; } = new(Events);

    public LookupEvents LookupEvents { get; } = new(Events);

    public SnappyEncoders Encoders { get; } = new();

    /// <summary>Says what endpoints refuse. Disposed by whoever made this.</summary>
    public RefusalLog Refusals { get; } = new(new LaneEvents(Events), Time);

    /// <summary>Lanes that operators have paused.</summary>
    public LanePauses Pauses { get; init; } = new(Time);
}
