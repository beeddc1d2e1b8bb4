using Weir.Node.Fleet.Cluster.Enrolment;
using Weir.Node.Fleet.Cluster.Hosts;
using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Cluster.Writers;

namespace Weir.Node.Fleet.Cluster.Writers;

/// <summary>Records the requests that change the fleet, and lists them.</summary>
internal sealed class HistoryRoutes(ActionHistory history) : IAdminRoutes
{
    public const string Path = "/api/v1/history";

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, context => AdminServer.JsonAsync(
        context, history.All.ConvertAll(one => new HistoryEntry(
            DateTimeOffset.FromUnixTimeMilliseconds(one.AtMs), one.Action.Actor, one.Action.WriterName,
            one.Action.Action, one.Action.Target)))).Describe(static () => new(
        "listHistory", "List who changed what in the fleet", typeof(List<HistoryEntry>)));

    /// <summary>Serves a request. Each successful POST to a route of the fleet is recorded in the history, so a new
    /// route needs no code here. The exceptions are the plan and the fleet check, which change nothing.</summary>
    /// <param name="path">The path as on the admin endpoint: <c>/api/v1/TARGET/ACTION</c>.</param>
    /// <param name="actor">The name of the request's token; "" without one.</param>
    public async Task ServeAsync(HttpContext context, RequestDelegate next, PathString path, string actor)
    {
        if (HttpMethods.IsPost(context.Request.Method) && OperatorProxy.IsAboutFleet(path)
            && path != FleetPlanRoutes.Route && path != CheckReport.FleetRoute) // read-only POSTs
        {
            // Record it before the response is sent, so that a client that has the response also finds the entry.
            context.Response.OnStarting(() =>
            {
                if (context.Response.StatusCode < StatusCodes.Status300MultipleChoices
                    && path.Value!.Split('/', StringSplitOptions.RemoveEmptyEntries) is [_, _, .. var target, var verb])
                    history.Add(actor, verb, string.Join('/', target) + context.Request.QueryString);
                return Task.CompletedTask;
            });
        }

        await next(context);
    }
}
