using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Calls;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Writers;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Cluster.Hosts;

/// <summary>How a host of a fleet hands over its fragments: it offers them to writers, a lane for each of their
/// endpoints.</summary>
internal sealed record WritersRoute(IWriterCalls Calls, WriterAddresses Addresses, RefusalEvents Refusals)
    : FragmentRoute
{
    private volatile IReadOnlyList<DirectoryEntry> _endpoints = [];

    /// <summary>Why no writer has told its endpoints, with the remedy; null when one has.</summary>
    public Func<string?> LinkTrouble { get; init; } = () => null;

    /// <summary>How long an unanswered offer stays with its writer, given the time that a push can take.</summary>
    public Func<TimeSpan, TimeSpan> LeaseEnd { get; init; } =
        pushTimeout => OfferLimits.Lease + pushTimeout + OfferLimits.LeaseMargin;

    internal override string Placeholder => LaneKey.Writers;

    /// <summary>Puts names in force. Call it through <see cref="Delivery.NodeDelivery.RerouteAsync"/>.</summary>
    public void Adopt(IReadOnlyList<DirectoryEntry> endpoints) => _endpoints = endpoints;

    internal override IReadOnlyList<string> EndpointsOf(string destination) =>
        [.. _endpoints.Where(one => one.Destination == destination).Select(one => one.Name)];

    internal override IReadOnlyList<string> FormerNamesOf(LaneKey lane) =>
        Find(lane) is { } endpoint && endpoint.Name == lane.Endpoint ? endpoint.FormerNames : [];

    internal override bool Forwards(LaneKey lane) => lane.IsUnassigned || Find(lane) is not null;

    internal override LaneRunner CreateForwarder(ILaneQueue lane, WriterContext context, Random random) =>
        Find(lane.Key) is { } endpoint
            ? new OfferForwarder(lane, endpoint.Name, this, context, random)
            : new UnassignedLane(lane, LinkTrouble, context);

    private DirectoryEntry? Find(LaneKey lane) => _endpoints.FirstOrDefault(one =>
        one.Destination == lane.Destination && (one.Name == lane.Endpoint || one.FormerNames.Contains(lane.Endpoint)));
}
