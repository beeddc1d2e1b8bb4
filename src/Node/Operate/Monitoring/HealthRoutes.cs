using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Monitoring;

/// <summary>Serves <c>/-/ready</c>, <c>/-/healthy</c> and <c>/-/reload</c> like Alloy, and <c>/ready</c> like Promtail
/// and Loki.</summary>
/// <param name="unready">Returns why the node is not ready, or "" when it is.</param>
internal sealed class HealthRoutes(
    Func<string> unready, Func<IReadOnlyList<ComponentState>> components,
    Func<CancellationToken, Task<IReadOnlyList<string>>> reload, Func<string?>? spoolTrouble = null) : IAdminRoutes
{
    /// <summary>The probe responses of the agent that this node replaces. They are sent before Weir's own
    /// text.</summary>
    public ProbeWords Original { get; init; } = ProbeWords.None;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods(ProbePaths.Ready, ProbePaths.Methods, context => ReadyAsync(context, "Weir is ready."));
        routes.MapMethods(ProbePaths.LokiReady, ProbePaths.Methods, context => ReadyAsync(context, "ready"));
        routes.MapMethods(ProbePaths.Healthy, ProbePaths.Methods, HealthyAsync);
        routes.MapMethods(ProbePaths.Reload, ["GET", "POST"], ReloadAsync);
    }

    private Task ReadyAsync(HttpContext context, string text)
    {
        var reason = unready();
        if (reason.Length == 0) return AnswerAsync(context, StatusCodes.Status200OK, Original.Ready, text);
        return AnswerAsync(
            context, StatusCodes.Status503ServiceUnavailable, Original.NotReady, $"Weir is not ready: {reason}");
    }

    private Task HealthyAsync(HttpContext context)
    {
        // A component's message can quote a line, such as one that it could not parse.
        var hasDetails = context.Features.Get<Stranger>() is null;
        var unhealthy = ListComponents(hasDetails, HealthState.Unhealthy, HealthState.Blocked);
        var degraded = ListComponents(hasDetails, HealthState.Degraded);
        if (spoolTrouble?.Invoke() is { } trouble) unhealthy.Insert(0, $"spool: {trouble}");
        if (unhealthy.Count > 0)
        {
            return AnswerAsync(
                context, StatusCodes.Status500InternalServerError, Original.Unhealthy, List("unhealthy", unhealthy));
        }

        // Alloy has no degraded state, and calls such a component healthy.
        var text = degraded.Count == 0 ? "All components are healthy." : List("degraded", degraded);
        return AnswerAsync(context, StatusCodes.Status200OK, Original.Healthy, text);
    }

    private static Task AnswerAsync(HttpContext context, int status, string? original, string text) =>
        AdminServer.TextAsync(context, status, original is null ? text : $"{original}\n{text}");

    private List<string> ListComponents(bool hasDetails, params HealthState[] states) =>
    [
        .. components().Where(component => states.Contains(component.Health.State))
            .Select(component => hasDetails ? $"{component.Id}: {component.Health.Message}" : $"{component.Id}"),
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
