using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Fleet.RemoteConfig.Managed;

/// <summary>Answers <c>weir config</c> on a node that is not a writer of a fleet.</summary>
internal sealed class WriterRequiredRoutes : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.Map(
        $"{ConfigStatus.Path}/{{**rest}}", context => ErrorResponse.WriteAsync(context, StatusCodes.Status409Conflict,
            "this node is not a writer of a fleet; ask a writer, or a host with an operator token; on a standalone "
            + $"node, edit the file and run {CommandCatalogue.Reload}", CommandCatalogue.Reload));
}
