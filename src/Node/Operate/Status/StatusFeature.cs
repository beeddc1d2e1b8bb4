using System.CommandLine;
using Weir.Node.Deliver.Store;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Status;

/// <summary>Registers the commands and the API that report the cluster's health, its problems and their
/// remedies.</summary>
internal sealed class StatusFeature(Func<StoreUsage?> measureStore) : Feature
{
    public override IEnumerable<Command> CreateCommands() => [StatusCommand.Create(), SupportCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) => [new ActorRoutes(node.Host)];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [new OverviewRoutes(fleet.Cluster, fleet.Time), new StoreUsageRoutes(fleet.Cluster.Self.Name, measureStore)];
}
