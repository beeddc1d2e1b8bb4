using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.Platform.Http.Server;

namespace Weir.Node.Operations.Search;

/// <summary>Finds lines on all nodes: in their stores, and in what waits in their spools.</summary>
internal sealed class SearchFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [LogsCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new SearchRoutes(fleet.Cluster, fleet.Time)];
}
