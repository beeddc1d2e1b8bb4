using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.Tests.Reference;

/// <summary>Generates <c>docs/reference/openapi.json</c> from the routes of the admin API and their types.</summary>
internal sealed partial class OpenApiDocument
{
    private const string Prefix = "/api/v1/";

    private readonly OpenApiSchemas _schemas = new();

    /// <summary>Lists the routes of all kinds of nodes. A host also maps some routes of writers, to reject them.
    /// </summary>
    public static List<(string Method, RoutePattern Pattern, ApiOperation? Operation)> ListRoutes()
    {
        using var application = WebApplication.CreateSlimBuilder().Build();
        // Mapping only creates delegates, so the parts need no dependencies. weir serve-config is not a node.
        var parts = typeof(IAdminRoutes).Assembly.GetTypes().Where(type => type.IsAssignableTo(typeof(IAdminRoutes))
            && type is { IsAbstract: false, Namespace: not "Weir.Node.Fleet.RemoteConfig.Server" });
        foreach (var type in parts) ((IAdminRoutes)RuntimeHelpers.GetUninitializedObject(type)).Map(application);
        return
        [
            .. from source in ((IEndpointRouteBuilder)application).DataSources
               from route in source.Endpoints.Cast<RouteEndpoint>()
               where route.RoutePattern.RawText!.StartsWith(Prefix, StringComparison.Ordinal)
               from method in route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []
               let operation = route.Metadata.GetMetadata<Func<ApiOperation>>()?.Invoke()
               group (method, route.RoutePattern, operation) by $"{route.RoutePattern.RawText} {method}" into same
               select same.MaxBy(route => route.operation is not null),
        ];
    }

    public string Render()
    {
        var paths = new JsonObject();
        var routes = ListRoutes().OrderBy(route => $"{route.Pattern.RawText} {route.Method}", StringComparer.Ordinal);
        foreach (var (method, pattern, operation) in routes)
        {
            Assert.True(operation is not null, $"{method} {pattern.RawText} lacks a call of Describe");
            var path = PathParameter().Replace(pattern.RawText!, "{$1}");
            paths[path] ??= new JsonObject();
            paths[path]![method.ToLowerInvariant()] = Describe(pattern, operation);
        }

        var document = JsonNode.Parse("""
            {
              "openapi": "3.0.3",
              "info": { "title": "Weir admin API", "version": "1" },
              "servers": [{ "url": "/" }],
              "security": [{ "token": [] }, {}]
            }
            """)!;
        document["info"]!["description"] = "Later releases can add routes, parameters, fields and values. The routes "
            + "for hosts, tokens, limits, history, checks and managed configuration need a writer, or a host with an "
            + "operator token.";
        document["paths"] = paths;
        var error = DescribeResponse("An error", "text/plain", new() { ["type"] = "string" });
        error["content"]![ApiFault.MediaType] =
            new JsonObject { ["schema"] = _schemas.Describe(typeof(ApiFault), JsonText.Answers) };
        document["components"] = new JsonObject
        {
            ["securitySchemes"] = JsonNode.Parse("""{ "token": { "type": "http", "scheme": "bearer" } }"""),
            ["responses"] = new JsonObject { ["Error"] = error },
            ["schemas"] = new JsonObject(
                _schemas.Named.Select(named => KeyValuePair.Create(named.Key, (JsonNode?)named.Value))),
        };
        return document.ToJsonString(new JsonSerializerOptions { WriteIndented = true, Encoder = JsonText.Encoder })
            + "\n";
    }

    private static JsonObject DescribeResponse(string description, string mediaType, JsonObject schema) =>
        new() { ["description"] = description, ["content"] = DescribeContent(mediaType, schema) };

    private static JsonObject DescribeContent(string mediaType, JsonObject schema) =>
        new() { [mediaType] = new JsonObject { ["schema"] = schema } };

    private static JsonObject Describe(RoutePatternParameterPart part) => new()
    {
        ["name"] = part.Name, ["in"] = "path", ["required"] = true,
        ["schema"] = part.ParameterPolicies.Count == 0 ? new JsonObject { ["type"] = "string" }
            : new JsonObject { ["type"] = "integer", ["format"] = "int64" },
    };

    private static JsonObject Describe(ApiParameter parameter)
    {
        var schema = new JsonObject
        {
            ["type"] = parameter.Kind switch
            {
                ParameterKind.Flag => "boolean",
                ParameterKind.Integer => "integer",
                _ => "string",
            },
        };
        if (parameter.Kind == ParameterKind.Choice)
            schema["enum"] = new JsonArray([.. parameter.Choices.Select(choice => (JsonNode)choice)]);
        if (parameter.Kind == ParameterKind.Integer)
        {
            schema["format"] = parameter.Maximum > int.MaxValue ? "int64" : "int32";
            schema["minimum"] = parameter.Minimum;
            if (parameter.Maximum is not (int.MaxValue or long.MaxValue)) schema["maximum"] = parameter.Maximum;
        }

        return new JsonObject
        {
            ["name"] = parameter.Name, ["in"] = "query", ["required"] = parameter.IsRequired,
            ["description"] = parameter.Description + (parameter.Requires is { } other ? $" Requires `{other}`." : ""),
            ["schema"] = parameter.IsRepeatable ? new JsonObject { ["type"] = "array", ["items"] = schema } : schema,
        };
    }

    private JsonObject Describe(RoutePattern pattern, ApiOperation operation)
    {
        var options = operation.Json ?? JsonText.Answers;
        var described = new JsonObject
        {
            ["operationId"] = operation.Id, ["summary"] = operation.Summary,
            ["tags"] = new JsonArray(pattern.RawText![Prefix.Length..].Split('/', '.')[0]),
        };
        JsonNode?[] parameters = [.. pattern.Parameters.Select(Describe), .. operation.Parameters.Select(Describe)];
        if (parameters.Length > 0) described["parameters"] = new JsonArray(parameters);
        if (operation.Body is { } body)
        {
            described["requestBody"] = new JsonObject
            {
                ["required"] = true,
                ["content"] = DescribeContent("application/json", _schemas.Describe(body, options, isInput: true)),
            };
        }

        var isText = operation.Response == typeof(string);
        var schema = isText ? new JsonObject { ["type"] = "string" } : _schemas.Describe(operation.Response, options);
        if (operation.OtherResponse is { } other)
            schema = new JsonObject { ["oneOf"] = new JsonArray(schema, _schemas.Describe(other, options)) };
        var mediaType = operation.IsEventStream ? "text/event-stream" : isText ? "text/plain" : "application/json";
        described["responses"] = new JsonObject
        {
            ["200"] = DescribeResponse("Success", mediaType, schema),
            ["4XX"] = new JsonObject { ["$ref"] = "#/components/responses/Error" },
            ["5XX"] = new JsonObject { ["$ref"] = "#/components/responses/Error" },
        };
        return described;
    }

    [GeneratedRegex(@"\{\**(\w+)[^}]*\}")]
    private static partial Regex PathParameter();
}
