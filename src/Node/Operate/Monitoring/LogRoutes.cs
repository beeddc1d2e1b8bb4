using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Operate.Monitoring;

/// <summary><c>/api/v1/log</c>: the newest lines of Weir's own log, for bug reports.</summary>
internal sealed class LogRoutes(ProcessLog log) : IAdminRoutes
{
    public const string Path = "/api/v1/log";

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, context =>
        AdminServer.TextAsync(context, StatusCodes.Status200OK, string.Join('\n', log.Recent)))
        .Describe(static () => new("getOwnLog", "Get the end of this node's own log", typeof(string)));
}
