using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Operate.Status;

/// <summary><c>/api/v1/actors</c>: this node's actor tree, with the causes of restarts.</summary>
internal sealed class ActorRoutes(Supervisor host) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/actors", context =>
        AdminServer.JsonAsync(context, host.Status)).Describe(static () => new(
        "getActors", "Get this node's actor tree", typeof(ActorStatus)));
}
