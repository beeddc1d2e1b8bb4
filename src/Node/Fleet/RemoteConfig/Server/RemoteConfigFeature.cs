using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.Fleet.RemoteConfig.Managed;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary>Registers <c>remotecfg</c>, and the commands that serve, monitor and sign remote configurations.</summary>
internal sealed class RemoteConfigFeature(CollectorFacts facts) : Feature
{
    public override IEnumerable<Command> CreateCommands() =>
        [ServeConfigCommand.Create(), RolloutCommand.Create(), SignConfigCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        fleet.Directories is null ? [new WriterRequiredRoutes()] : [];

    public override ComponentMakers CreateMakers(ComponentContext node) => new()
    {
        [RemotecfgOptions.BlockName] = host => new RemotecfgSetting(host, facts),
    };
}
