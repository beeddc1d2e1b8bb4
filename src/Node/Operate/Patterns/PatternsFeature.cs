using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Patterns;

/// <summary>Groups lines into templates, to show which messages make up the volume.</summary>
internal sealed class PatternsFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [PatternsCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new PatternRoutes(fleet.Cluster, fleet.Time)];
}
