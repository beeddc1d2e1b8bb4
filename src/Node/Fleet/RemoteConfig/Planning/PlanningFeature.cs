using Weir.Node.Features;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Fleet.RemoteConfig.Planning;

/// <summary>The writers' side of <c>weir config plan</c>. The hosts' side is in <c>Checking/Planning</c>.</summary>
internal sealed class PlanningFeature : Feature
{
    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) => [new FleetPlanRoutes(fleet)];
}
