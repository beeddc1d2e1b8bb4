using System.Text.Json;
using System.Text.Json.Serialization;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;

namespace Weir.Node.Operate.Nodes;

/// <param name="Component">Id of the source.</param>
/// <param name="Path">The file's path, as the source's status shows it.</param>
/// <param name="From"><c>start</c> reads the whole file again, and <c>end</c> skips its unread part.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record FileRestartRequest(string Component, string Path, string From);

/// <summary><c>/api/v1/nodes/{id}/files/restart</c>: moves the position of a source in a file.</summary>
internal sealed class FileRoutes(Participation cluster) : IAdminRoutes
{
    private const string Start = "start";
    private const string End = "end";

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/api/v1/nodes/{id}/files/restart", RestartAsync).Describe(static () => new(
            "restartFile", "Read a file again, or skip to its end", typeof(FileRestartAnswer))
        {
            Body = typeof(FileRestartRequest),
        });

    private async Task RestartAsync(HttpContext context)
    {
        if (await ReadAsync(context) is not { From: Start or End, Component: not null, Path: not null } wanted)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                "the body must be JSON, {\"component\": \"loki.source.file.NAME\", \"path\": \"/var/log/a.log\", "
                + "\"from\": \"start\"}; from is start or end");
            return;
        }

        await NodeAnswers.AskAsync(context, cluster, (string)context.Request.RouteValues["id"]!, new Request
        {
            RestartFile = new RestartFile
            {
                Component = wanted.Component, Path = wanted.Path, AtEnd = wanted.From == End,
            },
        });
    }

    private static async Task<FileRestartRequest?> ReadAsync(HttpContext context)
    {
        try
        {
            return await JsonText.ReadAsync<FileRestartRequest>(context.Request);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
