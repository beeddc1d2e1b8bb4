using System.CommandLine;
using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Tenants;

/// <summary>Registers the command and the API that show the state of each tenant at each endpoint.</summary>
internal sealed class TenantsFeature : Feature
{
    public override IEnumerable<Command> CreateCommands() => [TenantsCommand.Create()];

    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) => [new TenantRoutes(fleet)];
}
