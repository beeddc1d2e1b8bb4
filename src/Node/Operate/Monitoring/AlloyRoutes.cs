using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Monitoring;

/// <summary>Serves <c>/api/v0/web/components</c> in Alloy's format, for scripts that check the health of components.
/// Blocks are shown as attributes.</summary>
/// <remarks>The id of a component inside a custom component contains slashes. As in Alloy, such components are listed
/// separately, by module.</remarks>
internal sealed class AlloyRoutes(Func<IReadOnlyList<ComponentState>> components) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v0/web/components", context => ListAsync(context, ""));
        routes.MapGet("/api/v0/web/components/{**id}", context => OneAsync(context, IdOf(context)));
        // {**id} captures the rest of the path, so the last segment is removed to get the module's id.
        routes.MapGet("/api/v0/web/modules/{**id}", context =>
            ListAsync(context, IdOf(context)[..Math.Max(IdOf(context).LastIndexOf('/'), 0)]));
    }

    /// <summary>Maps a health state to one of Alloy's four states.</summary>
    public static string HealthOf(HealthState state) => state switch
    {
        HealthState.Healthy or HealthState.Degraded => "healthy",
        HealthState.Unknown => "unknown",
        HealthState.Exited => "exited",
        _ => "unhealthy",
    };

    private static string IdOf(HttpContext context) => (string)context.Request.RouteValues["id"]!;

    private static string ModuleOf(string id) => id.LastIndexOf('/') is var slash and > 0 ? id[..slash] : "";

    private Task ListAsync(HttpContext context, string module)
    {
        var all = components();
        return AdminServer.JsonAsync(
            context,
            all.Where(component => ModuleOf(component.Id) == module).Select(component => Describe(component, all)),
            JsonText.Foreign);
    }

    private Task OneAsync(HttpContext context, string id)
    {
        var all = components();
        return all.FirstOrDefault(component => component.Id == id) is not { } found
            ? AdminServer.TextAsync(context, StatusCodes.Status404NotFound, $"component {id} not found")
            : AdminServer.JsonAsync(
                context,
                Describe(found, all) with
                {
                    Arguments = BodyOf(found.Options, OptionJson.WriteOptions),
                    Exports = BodyOf(found.Exports, (json, exports) =>
                        OptionJson.WriteExports(json, exports, ComponentRoutes.ListUsers(found, all))),
                    DebugInfo = BodyOf(ComponentRoutes.ShowStatus(found), WriteStatus),
                },
                JsonText.Foreign);
    }

    private static void WriteStatus(Utf8JsonWriter json, object status)
    {
        json.WriteStartObject();
        json.WritePropertyName("status");
        JsonText.Write(json, status);
        json.WriteEndObject();
    }

    private static AlloyComponent Describe(ComponentState component, IReadOnlyList<ComponentState> all)
    {
        var module = ModuleOf(component.Id);
        var local = module.Length == 0 ? component.Id : component.Id[(module.Length + 1)..];
        return new AlloyComponent(
            component.Name, "block", local, module,
            local.Length > component.Name.Length ? local[(component.Name.Length + 1)..] : null, component.References,
            [.. all.Where(other => other.References.Contains(component.Id)).Select(other => other.Id)],
            new AlloyHealth(HealthOf(component.Health.State), component.Health.Message, component.Health.Since));
    }

    private static IReadOnlyList<AlloyAttribute> BodyOf(object? record, Action<Utf8JsonWriter, object> write)
    {
        if (record is null) return [];
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) write(json, record);
        using var document = JsonDocument.Parse(buffer.WrittenMemory);
        return [.. document.RootElement.EnumerateObject().Where(field => field.Value.ValueKind != JsonValueKind.Null)
            .Select(field => new AlloyAttribute(field.Name, "attr", ValueOf(field.Value)))];
    }

    private static AlloyValue ValueOf(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => new("object", element.EnumerateObject()
            .Select(field => new AlloyField(field.Name, ValueOf(field.Value))).ToList()),
        JsonValueKind.Array => new("array", element.EnumerateArray().Select(ValueOf).ToList()),
        JsonValueKind.String => new("string", element.GetString()),
        JsonValueKind.Number => new("number", element.Clone()),
        JsonValueKind.True or JsonValueKind.False => new("bool", element.GetBoolean()),
        _ => new("null", null),
    };
}

/// <summary>A component in the format of Alloy's API.</summary>
internal sealed record AlloyComponent(
    string Name, string Type, string LocalID, string ModuleID,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Label,
    IReadOnlyList<string> ReferencesTo, IReadOnlyList<string> ReferencedBy, AlloyHealth Health)
{
    public IReadOnlyList<AlloyAttribute> Arguments { get; init; } = [];
    public IReadOnlyList<AlloyAttribute> Exports { get; init; } = [];
    public IReadOnlyList<AlloyAttribute> DebugInfo { get; init; } = [];
}

internal sealed record AlloyHealth(string State, string Message, DateTimeOffset UpdatedTime);

internal sealed record AlloyAttribute(string Name, string Type, AlloyValue Value);

internal sealed record AlloyField(string Key, AlloyValue Value);

/// <param name="Type">null, number, string, bool, array or object.</param>
internal sealed record AlloyValue(string Type, object? Value);
