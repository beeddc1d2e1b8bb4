using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Writers;

/// <summary>The route by which a node hands its fragments to a fleet, instead of pushing them to endpoints
/// itself.</summary>
public abstract record FragmentRoute
{
    /// <summary>The placeholder endpoint name for which builders seal fragments.</summary>
    internal abstract string Placeholder { get; }

    /// <summary>Returns the fleet's endpoints, to which a destination's fragments are assigned when they are stored. If
    /// it is empty, they stay with the placeholder.</summary>
    internal virtual IReadOnlyList<EndpointRoute> GetRoutes(string destination) => [];

    /// <summary>Notes a destination of the node's own configuration.</summary>
    internal virtual void Declare(string destination, DestinationSettings settings)
    {
    }

    /// <summary>Returns the endpoint names whose lanes have to be empty before this lane is forwarded.</summary>
    internal virtual IReadOnlyList<string> FormerNamesOf(LaneKey lane) => [];

    internal virtual bool Forwards(LaneKey lane) => lane.Endpoint == Placeholder;

    /// <summary>Asks the fleet to look up lines of a lane for which <see cref="Forwards"/> is true.</summary>
    /// <returns>The indexes of the lines that the endpoint has; null if that cannot be determined.</returns>
    internal virtual ValueTask<int[]?> FindPresentAsync(
        LaneKey lane, Fragment lines, TimeProvider time, CancellationToken cancel) => default;

    /// <summary>Creates the runner for a lane for which <see cref="Forwards"/> is true.</summary>
    internal abstract LaneRunner CreateForwarder(ILaneQueue lane, WriterContext context, Random random);
}
