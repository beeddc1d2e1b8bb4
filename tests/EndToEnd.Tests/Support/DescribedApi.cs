using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>Calls a node's API by the operation ids of its OpenAPI description, and checks each response against that
/// description. A field that the description lacks is a mistake too.</summary>
internal sealed class DescribedApi(JsonNode description) : IDisposable
{
    private readonly HttpClient _client = new();

    public int Port { get; set; }

    /// <summary>Sent with the next requests; "" for none.</summary>
    public string Token { get; set; } = "";

    /// <summary>The operations that have succeeded.</summary>
    public HashSet<string> Served { get; } = [];

    public Dictionary<string, (string Method, string Path, JsonNode Operation)> Operations { get; } = (
        from path in description["paths"]!.AsObject()
        from method in path.Value!.AsObject()
        select (Method: method.Key, Path: path.Key, Operation: method.Value!))
        .ToDictionary(route => $"{route.Operation["operationId"]}");

    /// <param name="argument">The path's parameter, if it has one, followed by the query with its question mark.
    /// </param>
    /// <returns>The response's JSON; null for other media types.</returns>
    public async Task<JsonNode?> CallAsync(string id, string argument = "", object? body = null, int status = 200)
    {
        var (method, path, operation) = Operations[id];
        var parts = argument.Split('?', 2);
        var url = Regex.Replace(path, "{.*}", parts[0]) + (parts.Length > 1 ? $"?{parts[1]}" : "");
        using var request = new HttpRequestMessage(new HttpMethod(method), $"http://127.0.0.1:{Port}{url}");
        request.Headers.Add("Accept", "application/json, application/problem+json");
        if (Token.Length > 0) request.Headers.Authorization = new("Bearer", Token);
        if (body is not null)
        {
            var json = JsonSerializer.SerializeToNode(body);
            Assert.Empty(Check(json, operation["requestBody"]!["content"]!["application/json"]!["schema"]!, id));
            request.Content = new StringContent($"{json}", new MediaTypeHeaderValue("application/json"));
        }

        await Task.Delay(20); // stay below the API's rate limit
        using var response = await _client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        var mediaType = response.Content.Headers.ContentType?.MediaType ?? "";
        var text = mediaType == "text/event-stream" ? "" : await response.Content.ReadAsStringAsync();
        Assert.True((int)response.StatusCode == status, $"{method} {url}: {response.StatusCode} {text}");
        var content = Resolve(operation["responses"]![status == 200 ? "200" : $"{status / 100}XX"]!)["content"]!;
        Assert.True(content[mediaType] is not null, $"{id} is not described as {mediaType}");
        if (status == 200) Served.Add(id);
        if (!mediaType.EndsWith("json", StringComparison.Ordinal)) return null;
        var value = JsonNode.Parse(text);
        var mistakes = Check(value, content[mediaType]!["schema"]!, id).Distinct().ToList();
        Assert.True(mistakes.Count == 0, string.Join('\n', mistakes));
        return value;
    }

    public void Dispose() => _client.Dispose();

    /// <returns>The ways in which the value differs from the schema.</returns>
    public IEnumerable<string> Check(JsonNode? value, JsonNode schema, string place)
    {
        schema = Resolve(schema);
        if (schema["oneOf"] is JsonArray choices)
        {
            var mistakes = choices.Select(choice => Check(value, choice!, place).ToList()).ToList();
            return mistakes.Count(found => found.Count == 0) == 1 ? [] : [place, .. mistakes.SelectMany(all => all)];
        }

        var type = (string?)schema["type"];
        if (type is null) return [];
        if (value is null) return (bool?)schema["nullable"] == true ? [] : [$"{place} is null"];
        if (schema["allOf"] is JsonArray all) return all.SelectMany(part => Check(value, part!, place));
        if (schema["enum"] is JsonArray values && !values.Any(valid => JsonNode.DeepEquals(valid, value)))
            return [$"{place} is {value}"];
        return (type, value.GetValueKind()) switch
        {
            ("object", JsonValueKind.Object) => CheckFields(value.AsObject(), schema, place),
            ("array", JsonValueKind.Array) =>
                value.AsArray().SelectMany(item => Check(item, schema["items"]!, $"{place}[]")),
            ("integer", JsonValueKind.Number) when long.TryParse($"{value}", out _) => [],
            ("number", JsonValueKind.Number) or ("string", JsonValueKind.String) => [],
            ("boolean", JsonValueKind.True or JsonValueKind.False) => [],
            _ => [$"{place} is no {type}"],
        };
    }

    private IEnumerable<string> CheckFields(JsonObject value, JsonNode schema, string place)
    {
        if (schema["additionalProperties"] is JsonValue) yield break;
        foreach (var name in schema["required"]?.AsArray() ?? [])
            if (!value.ContainsKey($"{name}")) yield return $"{place}.{name} is missing";
        foreach (var (name, field) in value)
        {
            var described = schema["properties"]?[name] ?? schema["additionalProperties"];
            if (described is null) yield return $"{place}.{name} is not described";
            else foreach (var mistake in Check(field, described, $"{place}.{name}")) yield return mistake;
        }
    }

    private JsonNode Resolve(JsonNode node) => node["$ref"] is not { } reference ? node
        : $"{reference}".Split('/').Skip(1).Aggregate(description, (parent, name) => parent[name]!);
}
