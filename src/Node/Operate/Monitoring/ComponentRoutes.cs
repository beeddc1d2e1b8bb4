using Weir.Node.OperatingSystem.Http.Server;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Monitoring;

/// <summary><c>/api/v1/components</c>: the running components with their health, arguments and exports. Secrets are
/// masked.</summary>
/// <remarks>The id of a component inside a custom component contains slashes.</remarks>
internal sealed class ComponentRoutes(Func<IReadOnlyList<ComponentState>> components) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/components", ListAsync).Describe(static () => new(
            "listComponents", "List this node's components", typeof(List<ComponentAnswer>)));
        routes.MapGet("/api/v1/components/{**id}", ShowAsync).Describe(static () => new(
            "getComponent", "Get one of this node's components", typeof(ComponentAnswer)));
    }

    /// <summary>The options of the components that refer to this one.</summary>
    public static IEnumerable<object> ListUsers(ComponentState component, IEnumerable<ComponentState> all) =>
        all.Where(user => user.References.Contains(component.Id)).Select(user => user.Options).OfType<object>();

    /// <summary>Returns the component's status for the API. If the status is a list of discovered targets, the labels
    /// that can hold secrets are masked.</summary>
    public static object? ShowStatus(ComponentState component) =>
        component.Status is IReadOnlyList<IReadOnlyDictionary<string, string>> targets
            ? OptionJson.ShowTargets(targets) : component.Status;

    private Task ListAsync(HttpContext context)
    {
        var all = components();
        return AdminServer.JsonAsync(context, all.Select(component => ComponentAnswer.Create(component, all)).ToList());
    }

    private Task ShowAsync(HttpContext context)
    {
        var id = (string)context.Request.RouteValues["id"]!;
        var all = components();
        return all.FirstOrDefault(component => component.Id == id) is { } found
            ? AdminServer.JsonAsync(context, ComponentAnswer.Create(found, all))
            : AdminServer.TextAsync(
                context, StatusCodes.Status404NotFound, $"component {id} not found: see /api/v1/components");
    }
}
