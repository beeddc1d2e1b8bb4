using Weir.Node.Platform.Http.Server;
using Weir.Routing.Foundation.Actors;

namespace Weir.Node.Operations.Status;

/// <summary><c>/api/v1/actors</c>: the tree of all that runs on this node, with each restart's cause.</summary>
internal sealed class ActorRoutes(Supervisor host) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet("/api/v1/actors", context =>
        AdminServer.JsonAsync(context, host.Status));
}
