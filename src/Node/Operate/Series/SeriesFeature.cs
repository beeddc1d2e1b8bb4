using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Series;

/// <summary>Shows which metrics make up the series that remote write sends.</summary>
internal sealed class SeriesFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [SeriesCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) => [new SeriesRoutes(fleet)];
}
