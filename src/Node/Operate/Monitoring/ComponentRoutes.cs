using System.Buffers;
using System.Text.Json;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Evaluation;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Monitoring;

/// <summary><c>/api/v1/components</c>: the running components with their health, arguments and exports. Secrets are
/// masked.</summary>
/// <remarks>The id of a component inside a custom component contains slashes.</remarks>
internal sealed class ComponentRoutes(Func<IReadOnlyList<ComponentState>> components) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/components", context => AnswerAsync(context, json =>
        {
            json.WriteStartArray();
            var all = components();
            foreach (var component in all) Write(json, component, all);
            json.WriteEndArray();
        }));
        routes.MapGet("/api/v1/components/{**id}", context =>
        {
            var id = (string)context.Request.RouteValues["id"]!;
            return components().FirstOrDefault(component => component.Id == id) is { } found
                ? AnswerAsync(context, json => Write(json, found, components()))
                : AdminServer.TextAsync(context, StatusCodes.Status404NotFound,
                    $"component {id} not found: see /api/v1/components");
        });
    }

    public static void Write(Utf8JsonWriter json, ComponentState component, IEnumerable<ComponentState> all)
    {
        json.WriteStartObject();
        json.WriteString("id", component.Id);
        json.WriteString("name", component.Name);
        json.WriteStartObject("health");
        json.WriteString("state", component.Health.State.ToString().ToLowerInvariant());
        json.WriteString("message", component.Health.Message);
        json.WriteString("since", component.Health.Since);
        json.WriteStartArray("faults");
        foreach (var fault in component.Health.Faults) Write(json, fault);
        json.WriteEndArray();
        json.WriteEndObject();
        if (component.Progress is { } progress) Write(json, progress);
        json.WriteStartArray("references");
        foreach (var reference in component.References) json.WriteStringValue(reference);
        json.WriteEndArray();
        json.WritePropertyName("arguments");
        if (component.Options is null) json.WriteNullValue();
        else OptionJson.WriteOptions(json, component.Options);
        json.WritePropertyName("exports");
        if (component.Exports is null) json.WriteNullValue();
        else OptionJson.WriteExports(json, component.Exports, ListUsers(component, all));
        json.WritePropertyName("status");
        JsonText.Write(json, ShowStatus(component));
        json.WriteEndObject();
    }

    /// <summary>The options of the components that refer to this one.</summary>
    public static IEnumerable<object> ListUsers(ComponentState component, IEnumerable<ComponentState> all) =>
        all.Where(user => user.References.Contains(component.Id)).Select(user => user.Options).OfType<object>();

    /// <summary>Returns the component's status for the API. If the status is a list of discovered targets, the labels
    /// that can hold secrets are masked.</summary>
    public static object? ShowStatus(ComponentState component) =>
        component.Status is IReadOnlyList<IReadOnlyDictionary<string, string>> targets
            ? OptionJson.ShowTargets(targets) : component.Status;

    private static void Write(Utf8JsonWriter json, Fault fault)
    {
        json.WriteStartObject();
        json.WriteString("code", fault.Code);
        json.WriteString("level", fault.Level.ToString().ToLowerInvariant());
        json.WriteString("subject", fault.Subject);
        json.WriteString("cause", fault.Cause);
        json.WriteString("remedy", fault.Remedy);
        json.WriteStartObject("facts");
        foreach (var fact in fault.Facts) json.WriteString(fact.Name, fact.Value);
        json.WriteEndObject();
        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, ProgressReview progress)
    {
        json.WriteStartObject("progress");
        json.WriteNumber("read_lag_seconds", Math.Round(progress.Lag.TotalSeconds));
        json.WriteNumber("unread_bytes", progress.UnreadBytes);
        if (progress.LastContact is { } contact) json.WriteString("last_contact", contact);
        json.WriteEndObject();
    }

    private static async Task AnswerAsync(HttpContext context, Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>(16 * 1024);
        var options = new JsonWriterOptions { Encoder = JsonText.Encoder, Indented = true };
        using (var json = new Utf8JsonWriter(buffer, options)) write(json);
        context.Response.ContentType = "application/json; charset=utf-8";
        await context.Response.Body.WriteAsync(buffer.WrittenMemory, context.RequestAborted);
    }
}
