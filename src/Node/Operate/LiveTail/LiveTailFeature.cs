using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Operate.LiveTail;

/// <summary>Registers the command and the API for the live tail, which streams the lines of all nodes as they are
/// read.</summary>
internal sealed class LiveTailFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [TailCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
    [
        new LiveTailRoutes(fleet.Cluster, fleet.Time)
        {
            // A host ignores the endpoints of its own configuration.
            ReadRoutes = () => fleet.Delivery.IsInFleet && fleet.Directories is null
                ? null : new RoutedStreams(fleet.Delivery.Destinations),
        },
    ];
}
