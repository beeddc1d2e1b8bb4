using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Search;

/// <summary>Registers the command and the API that search the stores and spools of all nodes.</summary>
internal sealed class SearchFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [LogsCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new SearchRoutes(fleet.Cluster, fleet.Time)];
}
