using System.Text.Json;
using System.Text.Json.Serialization;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Monitoring;

/// <summary>A running component. Secrets are masked.</summary>
/// <param name="Progress">Only for a source.</param>
/// <param name="Arguments">The arguments by name; null if the component has none.</param>
/// <param name="Exports">The exports by name; null if the component has none.</param>
/// <param name="Status">Details that depend on the kind of component.</param>
internal sealed record ComponentAnswer(
    string Id, string Name, HealthAnswer Health,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ProgressAnswer? Progress,
    IReadOnlyList<string> References, WrittenJson? Arguments, WrittenJson? Exports, object? Status)
{
    public static ComponentAnswer Create(ComponentState component, IEnumerable<ComponentState> all)
    {
        var health = component.Health;
        var progress = component.Progress;
        var users = ComponentRoutes.ListUsers(component, all);
        return new ComponentAnswer(
            component.Id, component.Name,
            new HealthAnswer(
                health.State.ToString().ToLowerInvariant(), health.Message, health.Since,
                [.. health.Faults.Select(FaultAnswer.Create)]),
            progress is { } review
                ? new ProgressAnswer(Math.Round(review.Lag.TotalSeconds), review.UnreadBytes, review.LastContact)
                : null,
            [.. component.References],
            component.Options is { } options ? new WrittenJson(json => OptionJson.WriteOptions(json, options)) : null,
            component.Exports is { } exports
                ? new WrittenJson(json => OptionJson.WriteExports(json, exports, users)) : null,
            ComponentRoutes.ShowStatus(component));
    }
}

internal sealed record HealthAnswer(
    string State, string Message, DateTimeOffset Since, IReadOnlyList<FaultAnswer> Faults);

internal sealed record FaultAnswer(
    string Code, string Level, string Subject, string Cause, string Remedy, IReadOnlyDictionary<string, string> Facts)
{
    public static FaultAnswer Create(Fault fault)
    {
        var facts = new Dictionary<string, string>();
        foreach (var fact in fault.Facts) facts[fact.Name] = fact.Value;
        return new FaultAnswer(
            fault.Code, fault.Level.ToString().ToLowerInvariant(), fault.Subject, fault.Cause, fault.Remedy, facts);
    }
}

internal sealed record ProgressAnswer(
    double ReadLagSeconds, long UnreadBytes,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] DateTimeOffset? LastContact);

/// <summary>A path along which data flows from one component to another.</summary>
/// <param name="Signal">lines, samples or spans.</param>
internal sealed record EdgeAnswer(string From, string To, string Signal);

/// <summary>A node with its components, and the edges between them.</summary>
internal sealed record NodeDetails(
    string Id, string Name, string Version, DateTimeOffset StartedAt, IReadOnlyList<string> Roles, SpoolUsage Spool,
    IReadOnlyList<ComponentAnswer> Components, IReadOnlyList<EdgeAnswer> Edges);

/// <summary>A JSON value that has no type of its own, and is written when its response is.</summary>
[JsonConverter(typeof(Converter))]
internal sealed class WrittenJson(Action<Utf8JsonWriter> write)
{
    private void Write(Utf8JsonWriter json) => write(json);

    internal sealed class Converter : JsonConverter<WrittenJson>
    {
        public override WrittenJson Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) =>
            new(JsonElement.ParseValue(ref reader).WriteTo);

        public override void Write(Utf8JsonWriter writer, WrittenJson value, JsonSerializerOptions options) =>
            value.Write(writer);
    }
}
