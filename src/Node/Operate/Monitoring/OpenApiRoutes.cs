using System.Text.Json.Nodes;
using Weir.Node.OperatingSystem.Http.Server;

namespace Weir.Node.Operate.Monitoring;

/// <summary><c>/api/v1/openapi.json</c>: the OpenAPI description of the admin API.</summary>
/// <remarks><c>docs/reference/generate.sh</c> generates it from each route's <see cref="ApiOperation"/>, and the build
/// embeds it. So it has the routes of writers in every build, and takes no memory before it is requested.</remarks>
internal sealed class OpenApiRoutes : IAdminRoutes
{
    public const string Path = "/api/v1/openapi.json";

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, SendAsync).Describe(static () =>
        new("getOpenApi", "Get this description", typeof(JsonObject)));

    private static async Task SendAsync(HttpContext context)
    {
        await using var description = typeof(OpenApiRoutes).Assembly.GetManifestResourceStream("openapi.json")!;
        context.Response.ContentType = "application/json; charset=utf-8";
        await description.CopyToAsync(context.Response.Body, context.RequestAborted);
    }
}
