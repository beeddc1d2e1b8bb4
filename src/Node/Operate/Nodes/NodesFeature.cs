using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Nodes;

/// <summary>Registers the commands and the API that show and control nodes, shards and lanes.</summary>
internal sealed class NodesFeature : Feature
{
    /// <summary>The input for confirmations. Null if standard input is redirected.</summary>
    private static TextReader? Person => Console.IsInputRedirected ? null : Console.In;

    public override IEnumerable<Command> CreateCommands() =>
        [NodesCommand.Create(), ShardsCommand.Create(), LanesCommand.Create(Person), DrainCommand.Create(Person)];

    public override IEnumerable<IAdminRoutes> CreateRoutes(AdminContext node) =>
        [new LaneRoutes(node.Delivery), new CardinalityRoutes(node.Delivery)];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
        [
            new ClusterRoutes(fleet.Cluster, fleet.ReadMembership), new PauseRoutes(fleet.Cluster),
            new BacklogRoutes(fleet.Cluster, fleet.Directories), new FileRoutes(fleet.Cluster),
            new ReceiverRoutes(fleet.Cluster, fleet.Delivery, fleet.Time),
        ];
}
