using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Pushing.Sending;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Pushing;

/// <summary>The route by which a node hands its fragments to a fleet, instead of pushing them to endpoints
/// itself.</summary>
public abstract record FragmentRoute
{
    /// <summary>The endpoint name that new fragments get in place of a real endpoint, which stands for the fleet's
    /// writers or its broker.</summary>
    internal abstract string Placeholder { get; }

    /// <summary>Returns the fleet's endpoints, to which a destination's fragments are assigned when they are stored. If
    /// the list is empty, the fragments keep the endpoint name <see cref="Placeholder"/>.</summary>
    internal virtual IReadOnlyList<EndpointRoute> GetRoutes(string destination) => [];

    /// <summary>Records which endpoints a destination has in this node's own configuration, so that they can be matched
    /// with the fleet's endpoints.</summary>
    internal virtual void Declare(string destination, DestinationSettings settings)
    {
    }

    /// <summary>Returns the former names of the lane's endpoint. The lanes under those names have to be empty before
    /// this lane is forwarded.</summary>
    internal virtual IReadOnlyList<string> FormerNamesOf(LaneKey lane) => [];

    /// <summary>Whether the whole backlog of a destination was checked against the fleet's routes.</summary>
    internal virtual bool IsChecked(string destination) => false;

    /// <summary>Sets the result of <see cref="IsChecked"/>.</summary>
    internal virtual void SetChecked(string destination, bool isChecked)
    {
    }

    internal virtual bool Forwards(LaneKey lane) => lane.Endpoint == Placeholder;

    /// <summary>Asks the fleet to look up lines of a lane for which <see cref="Forwards"/> is true.</summary>
    /// <returns>The indexes of the lines that the endpoint has; null if that cannot be determined.</returns>
    internal virtual ValueTask<int[]?> FindPresentAsync(
        LaneKey lane, Fragment lines, TimeProvider time, CancellationToken cancel) => default;

    /// <summary>Asks the fleet what to do with the copies of a lane for which <see cref="Forwards"/> is true.</summary>
    internal virtual ValueTask<CopyVerdict> JudgeCopiesAsync(
        LaneKey lane, string acceptedBy, TimeProvider time, CancellationToken cancel) => default;

    /// <summary>Creates the runner for a lane for which <see cref="Forwards"/> is true.</summary>
    internal abstract LaneRunner CreateForwarder(ILaneQueue lane, PushingContext context, Random random);
}
