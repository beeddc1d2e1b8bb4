using Weir.Node.Deliver.Store;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Status;

/// <param name="Node">The name of the node that answers.</param>
/// <param name="Store">Null if the node has no embedded store.</param>
internal sealed record StoreUsageAnswer(string Node, StoreUsage? Store);

/// <summary><c>/api/v1/logs/store</c>: the size of this node's store.</summary>
internal sealed class StoreUsageRoutes(string node, Func<StoreUsage?> measure) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(
        "/api/v1/logs/store", context => AdminServer.JsonAsync(context, new StoreUsageAnswer(node, measure())))
        .Describe(static () => new(
            "getStoreUsage", "Get the size of this node's embedded store", typeof(StoreUsageAnswer)));
}
