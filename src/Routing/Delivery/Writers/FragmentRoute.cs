using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>Where a node hands its fragments over instead of pushing them to endpoints.</summary>
public abstract record FragmentRoute
{
    /// <summary>The endpoint that builders seal fragments for.</summary>
    internal abstract string Placeholder { get; }

    /// <summary>Whose such fragments are when they are stored; empty: they stay the placeholder's.</summary>
    internal virtual IReadOnlyList<EndpointRoute> GetRoutes(string destination) => [];

    /// <summary>Notes a destination of the node's own configuration.</summary>
    internal virtual void Declare(string destination, DestinationSettings settings)
    {
    }

    /// <summary>Names of lanes that have to be empty before a lane is forwarded.</summary>
    internal virtual IReadOnlyList<string> FormerNamesOf(LaneKey lane) => [];

    internal virtual bool Forwards(LaneKey lane) => lane.Endpoint == Placeholder;

    /// <summary>Has the fleet look up lines of a lane that it <see cref="Forwards"/>.</summary>
    /// <returns>The places of those that the endpoint has; null if nobody can tell.</returns>
    internal virtual ValueTask<int[]?> FindPresentAsync(
        LaneKey lane, Fragment lines, TimeProvider time, CancellationToken cancel) => default;

    /// <summary>Makes what empties a lane that it <see cref="Forwards"/>.</summary>
    internal abstract LaneRunner CreateForwarder(ILaneQueue lane, WriterContext context, Random random);
}
