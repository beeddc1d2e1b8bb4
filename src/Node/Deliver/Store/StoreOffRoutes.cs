using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Store;

/// <summary>Tells clients of the Loki API that this node's store is off. A bare 404 would look like a wrong
/// URL.</summary>
internal sealed class StoreOffRoutes : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.Map("/loki/api/v1/{**rest}", context =>
        {
            context.Response.Headers[PushAnswer.FaultHeader] = EndpointFaults.StoreDisabled.Code;
            return AdminServer.TextAsync(
                context, StatusCodes.Status404NotFound, "this Weir node runs without --store.enabled");
        });
        MapOtlp(routes);
    }

    /// <summary>Explains that Loki's OTLP endpoint is not supported, whether the store is on or off.</summary>
    public static void MapOtlp(IEndpointRouteBuilder routes) => routes.Map("/otlp/{**rest}", context =>
        AdminServer.TextAsync(context, StatusCodes.Status404NotFound, "this port does not accept OTLP: send it to an "
            + "otelcol.receiver.otlp, and forward its logs through otelcol.exporter.loki to loki.write"));
}
