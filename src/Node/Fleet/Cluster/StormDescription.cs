using Weir.Node.Operate.Search;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Storms;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Fleet.Cluster;

/// <summary>Describes a log storm with details that only its node knows: the stream selectors, and the component where
/// a stage could be added.</summary>
internal static class StormDescription
{
    /// <summary>The maximum number of lanes whose storms a node reports. With the longest selectors, they take 120 kB
    /// of its state.</summary>
    public const int LanesMax = 10;

    /// <param name="settings">Null if the destination is no longer configured.</param>
    public static StormState Create(
        Storm storm, string destination, DestinationSettings? settings, IReadOnlyList<ComponentState> components)
    {
        var path = LinePaths.Find(components, new[] { storm.Source }.ToLookup(source => source))
            .Find(one => one.Source == storm.Source && one.Destination == destination);
        return new StormState
        {
            Service = FaultText.Cut(storm.Service, MembershipLimits.ErrorLengthMax),
            Streams = storm.Streams.Count,
            BacklogBytes = storm.BacklogBytes,
            BytesPerSecond = (long)storm.BytesPerSecond,
            IsRise = storm.IsRise,
            SecondsLeft = storm.SecondsLeft,
            Selector = StormSelector.Create(storm.Streams, storm.Others, []),
            StageSelector = StormSelector.Create(storm.Streams, storm.Others, [.. settings?.ExternalLabels ?? []]),
            Sender = path?.Sender ?? storm.Source,
            IsSenderProcess = path is not null && path.Process == path.Sender,
        };
    }
}
