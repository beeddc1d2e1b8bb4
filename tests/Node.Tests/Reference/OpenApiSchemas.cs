using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Weir.Node.Operate.Monitoring;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Tests.Reference;

/// <summary>Derives OpenAPI 3.0 schemas from the metadata with which the API writes its types.</summary>
internal sealed partial class OpenApiSchemas
{
    private readonly DocComments _comments = new();
    private readonly Dictionary<string, Type> _types = [];

    /// <summary>The schemas that others refer to, by name.</summary>
    public SortedDictionary<string, JsonObject> Named { get; } = new(StringComparer.Ordinal);

    /// <param name="isInput">The type is part of a request, which may leave out the fields that have a default.
    /// </param>
    public JsonObject Describe(Type type, JsonSerializerOptions options, bool isInput = false)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type == typeof(object) || type == typeof(JsonElement) || type == typeof(WrittenJson)) return [];
        if (type == typeof(JsonObject)) return new() { ["type"] = "object", ["additionalProperties"] = true };
        var info = options.GetTypeInfo(type);
        return info.Kind switch
        {
            JsonTypeInfoKind.Enumerable => new()
            {
                ["type"] = "array", ["items"] = Describe(info.ElementType!, options, isInput),
            },
            JsonTypeInfoKind.Dictionary => new()
            {
                ["type"] = "object", ["additionalProperties"] = Describe(info.ElementType!, options, isInput),
            },
            JsonTypeInfoKind.Object => new() { ["$ref"] = $"#/components/schemas/{AddNamed(info, isInput)}" },
            _ => type.IsEnum ? DescribeEnum(info) : DescribeScalar(type),
        };
    }

    private static JsonObject DescribeEnum(JsonTypeInfo info)
    {
        var values = Enum.GetValues(info.Type).Cast<object>()
            .Select(value => JsonSerializer.SerializeToNode(value, info)).ToArray();
        var isText = values[0]!.GetValueKind() == JsonValueKind.String;
        return new() { ["type"] = isText ? "string" : "integer", ["enum"] = new JsonArray(values) };
    }

    private static JsonObject DescribeScalar(Type type)
    {
        var (name, format) = type.Name switch
        {
            nameof(String) => ("string", null),
            nameof(Boolean) => ("boolean", null),
            nameof(Int32) or nameof(Byte) => ("integer", "int32"),
            nameof(Int64) or nameof(UInt32) => ("integer", "int64"),
            nameof(Double) or nameof(TimeSpan) => ("number", "double"),
            nameof(DateTimeOffset) => ("string", "date-time"),
            _ => throw new NotSupportedException($"{type} has no schema"),
        };
        return format is null ? new() { ["type"] = name } : new() { ["type"] = name, ["format"] = format };
    }

    private static bool IsRequired(JsonPropertyInfo property, bool isInput)
    {
        if (isInput) return property.AssociatedParameter is { HasDefaultValue: false };
        return !property.AttributeProvider!.IsDefined(typeof(JsonIgnoreAttribute), inherit: false);
    }

    private string AddNamed(JsonTypeInfo info, bool isInput)
    {
        var type = info.Type;
        // The overview spells the fields of some types differently from the other routes.
        var isRespelled = info.Options == JsonText.PageAnswers && !type.Name.Contains("Overview");
        var name = (isRespelled ? "Overview" : "") + type.Name;
        if (isInput && !type.Name.EndsWith("Request", StringComparison.Ordinal)) name += "Input";
        if (_types.GetValueOrDefault(name, type) != type) name = type.Namespace!.Split('.')[^1] + name;
        if (!_types.TryAdd(name, type)) return name;

        var fields = info.Properties.Where(property => property.Get is not null).ToList();
        var schema = new JsonObject { ["type"] = "object" };
        AddDescription(schema, _comments.Of(type), fields);
        JsonNode?[] required = [.. fields.Where(one => IsRequired(one, isInput)).Select(one => (JsonNode)one.Name)];
        if (required.Length > 0) schema["required"] = new JsonArray(required);
        schema["properties"] = new JsonObject(fields.Select(
            field => KeyValuePair.Create(field.Name, (JsonNode?)DescribeField(field, fields, isInput))));
        Named[name] = schema;
        return name;
    }

    private JsonObject DescribeField(JsonPropertyInfo field, List<JsonPropertyInfo> siblings, bool isInput)
    {
        var member = (MemberInfo)field.AttributeProvider!;
        var schema = Describe(field.PropertyType, field.Options, isInput);
        var notes = new JsonObject();
        var isOmittedIfNull = member.IsDefined(typeof(JsonIgnoreAttribute));
        if (schema.Count > 0 && field.IsGetNullable && !isOmittedIfNull)
        {
            notes["nullable"] = true;
            schema["enum"]?.AsArray().Add(null);
        }

        AddDescription(notes, _comments.Of(member.DeclaringType!, member.Name), siblings);
        // OpenAPI 3.0 ignores whatever stands beside a reference.
        if (notes.Count > 0 && schema.ContainsKey("$ref"))
            schema = new() { ["type"] = "object", ["allOf"] = new JsonArray(schema) };
        foreach (var (key, note) in notes) schema[key] = note!.DeepClone();
        return schema;
    }

    /// <summary>Adds a doc comment without the sentences that name C# types or members, unless those are fields of the
    /// same object.</summary>
    private static void AddDescription(JsonObject schema, string comment, List<JsonPropertyInfo> fields)
    {
        var text = CodeName().Replace(comment, word =>
            fields.Find(field => ((MemberInfo)field.AttributeProvider!).Name == word.Value) is { } field
                ? $"`{field.Name}`" : word.Value).Replace("``", "`", StringComparison.Ordinal);
        var sentences = SentenceEnd().Split(text).Where(sentence => !TypeName().IsMatch(sentence));
        if (string.Join(' ', sentences) is { Length: > 0 } description) schema["description"] = description;
    }

    [GeneratedRegex(@"(?<=[a-z,] `?)[A-Z]\w+")]
    private static partial Regex CodeName();

    [GeneratedRegex(@"\b(?!OpenTelemetry|RabbitMQ|LogQL)[A-Z][a-z]+[.]?[A-Z]")]
    private static partial Regex TypeName();

    [GeneratedRegex(@"(?<=\.) ")]
    private static partial Regex SentenceEnd();
}
