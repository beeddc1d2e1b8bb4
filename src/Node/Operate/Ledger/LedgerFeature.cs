using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Ledger;

/// <summary>Registers the commands and the API for the ledger and the audit.</summary>
internal sealed class LedgerFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [LedgerCommand.Create(), AuditCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) =>
    [
        new LedgerRoutes(fleet.Cluster, fleet.Delivery, fleet.Time),
        new ServiceRoutes(fleet.Cluster, fleet.Time),
        new AuditRoutes(fleet.Cluster, fleet.Delivery, fleet.Time) { Writers = fleet.Directories?.Known },
    ];
}
