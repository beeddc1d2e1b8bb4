using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Delivery;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Nodes;

internal sealed record LanesAnswer(IReadOnlyList<LaneStatus> Lanes, SpoolUsage Spool);

/// <summary><c>/api/v1/lanes</c>: this node's backlog and delivery state for each endpoint and tenant.</summary>
internal sealed class LaneRoutes(NodeDelivery delivery) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/lanes", context =>
        AdminServer.JsonAsync(
            context, new LanesAnswer([.. delivery.Lanes.Select(lane => lane.ForOutput())], delivery.SpoolUsage)))
        .Describe(static () => new("listOwnLanes", "List this node's lanes", typeof(LanesAnswer)));
}
