using Weir.Node.Features;
using Weir.Node.Platform.Http.Server;

namespace Weir.Node.RemoteConfig.Planning;

/// <summary>The writers' side of <c>weir config plan</c>. The hosts' side is in <c>Checking/Planning</c>.</summary>
internal sealed class PlanningFeature : Feature
{
    public override IEnumerable<IAdminRoutes> CreateFleetRoutes(FleetContext fleet) => [new FleetPlanRoutes(fleet)];
}
