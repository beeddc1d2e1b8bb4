using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.DeadLetters;

/// <summary>Registers the command and the API for dead letters.</summary>
internal sealed class DeadLettersFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [DeadLettersCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new DeadLetterRoutes(fleet.Cluster, fleet.Delivery, fleet.Letters, fleet.Directories)];
}
