using System.Buffers;
using System.Globalization;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Collect.Metrics.Exporters;

/// <summary>Serves the metrics of an exporter at <c>/api/v0/component/{id}/metrics</c>, as Alloy does.</summary>
/// <remarks>The id of an exporter inside a custom component contains slashes, so the route is a catch-all.</remarks>
internal sealed class ExporterRoutes(ExporterPages pages) : IAdminRoutes
{
    /// <summary>The timeout of a scrape that sends no timeout header.</summary>
    private static readonly TimeSpan TimeoutMax = TimeSpan.FromMinutes(2);

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(ExporterPages.Prefix + "{**rest}", async context =>
    {
        var id = ExporterPages.IdOf(ExporterPages.Prefix + context.Request.RouteValues["rest"]);
        var buffer = new ArrayBufferWriter<byte>(16 * 1024);
        _ = double.TryParse(context.Request.Headers["X-Prometheus-Scrape-Timeout-Seconds"], NumberStyles.Float,
            CultureInfo.InvariantCulture, out var seconds);
        var timeout = seconds is > 0 and < 3600 ? TimeSpan.FromSeconds(seconds) : TimeoutMax;
        var query = PageQuery.Parse(context.Request.QueryString.ToString(), timeout, isForeign: true);
        var problem = await pages.WriteAsync(id, query, buffer, context.RequestAborted);
        if (problem.Length > 0)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status404NotFound,
                $"{problem}: /api/v1/components lists the running components");
            return;
        }

        context.Response.ContentType = "text/plain; version=0.0.4; charset=utf-8";
        await context.Response.Body.WriteAsync(buffer.WrittenMemory, context.RequestAborted);
    });
}
