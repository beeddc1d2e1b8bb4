using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;

namespace Weir.Node.Operate.Errors;

/// <summary>Groups errors by their cause, to show what broke.</summary>
internal sealed class ErrorsFeature(
    Func<IReadOnlyDictionary<string, SilenceRecord>?> listSilences, DeployReader readDeploys) : Feature
{
    public override IEnumerable<Command> CreateCommands() => [ErrorsCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new ErrorRoutes(fleet.Cluster, fleet.Time, listSilences, readDeploys)];
}
