using Weir.Node.Platform.Http.Server;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operations.Monitoring;

/// <summary><c>/-/ready</c>, <c>/-/healthy</c> and <c>/-/reload</c>, as Alloy answers them, and <c>/ready</c>, as
/// Promtail and Loki do.</summary>
/// <param name="unready">Why the node is not ready; "" when it is.</param>
internal sealed class HealthRoutes(
    Func<string> unready, Func<IReadOnlyList<ComponentState>> components,
    Func<CancellationToken, Task<IReadOnlyList<string>>> reload, Func<string?>? spoolTrouble = null) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(ProbePaths.Ready, context => ReadyAsync(context, "Weir is ready."));
        routes.MapGet(ProbePaths.LokiReady, context => ReadyAsync(context, "ready"));
        routes.MapGet(ProbePaths.Healthy, HealthyAsync);
        routes.MapMethods(ProbePaths.Reload, ["GET", "POST"], ReloadAsync);
    }

    private Task ReadyAsync(HttpContext context, string text) => unready() is { Length: > 0 } reason
        ? AdminServer.TextAsync(context, StatusCodes.Status503ServiceUnavailable, $"Weir is not ready: {reason}")
        : AdminServer.TextAsync(context, StatusCodes.Status200OK, text);

    private Task HealthyAsync(HttpContext context)
    {
        var unhealthy = Named(components(), state => state is HealthState.Unhealthy or HealthState.Blocked);
        var degraded = Named(components(), state => state == HealthState.Degraded);
        if (spoolTrouble?.Invoke() is { } trouble) unhealthy.Insert(0, $"spool: {trouble}");
        return (unhealthy.Count, degraded.Count) switch
        {
            (0, 0) => AdminServer.TextAsync(context, StatusCodes.Status200OK, "All components are healthy."),
            (0, _) => AdminServer.TextAsync(context, StatusCodes.Status200OK, List("degraded", degraded)),
            _ => AdminServer.TextAsync(
                context, StatusCodes.Status500InternalServerError, List("unhealthy", unhealthy)),
        };
    }

    private static List<string> Named(IEnumerable<ComponentState> components, Func<HealthState, bool> which) =>
    [
        .. components.Where(component => which(component.Health.State))
            .Select(component => $"{component.Id}: {component.Health.Message}"),
    ];

    private static string List(string what, List<string> named) =>
        string.Join('\n', named.Prepend($"{named.Count} {what}:"));

    private async Task ReloadAsync(HttpContext context)
    {
        var errors = await reload(context.RequestAborted);
        if (errors.Count == 0) await AdminServer.TextAsync(context, StatusCodes.Status200OK, "config reloaded");
        else
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest,
                "the new configuration was not loaded, so the previous one "
                + $"is still running:\n{string.Join("\n\n", errors)}");
    }
}
