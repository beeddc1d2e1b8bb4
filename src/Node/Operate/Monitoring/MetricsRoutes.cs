using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Node.Operate.Monitoring;

/// <summary><c>/metrics</c> in the Prometheus text format.</summary>
internal sealed class MetricsRoutes(MetricRegistry metrics) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods(ProbePaths.Metrics, ProbePaths.Methods, SendAsync);

    private async Task SendAsync(HttpContext context)
    {
        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        if (HttpMethods.IsHead(context.Request.Method)) return;
        foreach (var part in metrics.RenderParts()) await context.Response.Body.WriteAsync(part);
    }
}
