using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Fleet.RemoteConfig.Server;

/// <summary><c>/api/v1/rollout</c>: shows which nodes have which configuration, and why a rollout has
/// stopped.</summary>
internal sealed class RolloutRoutes(FleetService fleet) : IAdminRoutes
{
    public const string Path = "/api/v1/rollout";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, context => AdminServer.JsonAsync(context, fleet.View)).Describe(static () => new(
            "getServedRollout", "Get the rollout of weir serve-config", typeof(RolloutView)));
        routes.MapPost($"{Path}/nodes/{{node}}/forget", ForgetAsync).Describe(static () => new(
            "forgetServedNode", "Let weir serve-config forget a node", typeof(string)));
    }

    private Task ForgetAsync(HttpContext context)
    {
        var node = (string)context.Request.RouteValues["node"]!;
        return fleet.Forget(node)
            ? AdminServer.TextAsync(context, StatusCodes.Status200OK, $"{node} is forgotten")
            : AdminServer.TextAsync(
                context, StatusCodes.Status400BadRequest, $"no node {node} has contacted this server");
    }
}
