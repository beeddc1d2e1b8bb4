using System.Text.Json;
using Microsoft.Extensions.Primitives;
using Weir.Node.OperatingSystem.Logging;

namespace Weir.Node.OperatingSystem.Http.Server;

/// <summary>Describes a route of the admin API. Requests are checked against it, and
/// <c>docs/reference/openapi.json</c> is generated from it.</summary>
/// <param name="Id">The name of the method in generated clients. It never changes after a release.</param>
/// <param name="Response">The type of a successful response; <see cref="string"/> for text.</param>
internal sealed record ApiOperation(string Id, string Summary, Type Response, params ApiParameter[] Parameters)
{
    /// <summary>The type of the request's JSON body; null if it has none.</summary>
    public Type? Body { get; init; }

    /// <summary>The type that some parameters select instead of <see cref="Response"/>.</summary>
    public Type? OtherResponse { get; init; }

    /// <summary>The options with which the response is written; null for <see cref="JsonText.Answers"/>.</summary>
    public JsonSerializerOptions? Json { get; init; }

    /// <summary>Whether the response consists of server-sent events.</summary>
    public bool IsEventStream { get; init; }

    /// <summary>Checks the request's query, and replaces its values with their normal spelling.</summary>
    /// <returns>Null if the query is valid.</returns>
    public ApiFault? Check(HttpRequest request)
    {
        var query = request.Query;
        var values = new Dictionary<string, StringValues>(StringComparer.OrdinalIgnoreCase);
        foreach (var (name, given) in query)
        {
            var parameter =
                Array.Find(Parameters, known => known.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (parameter is null) return Reject(ApiFault.UnknownParameter, name, $"unknown parameter {name}");
            if (FindMistake(parameter, query) is { } mistake) return Reject(ApiFault.InvalidParameter, name, mistake);
            values[name] = given.Select(value => parameter.Normalize(value ?? "")).ToArray();
        }

        if (Array.Find(Parameters, known => known.IsRequired && !Has(query, known.Name)) is { } missing)
            return Reject(ApiFault.MissingParameter, missing.Name, $"{missing.Name} is missing");
        request.Query = new QueryCollection(values);
        return null;
    }

    private static bool Has(IQueryCollection query, string name) => !StringValues.IsNullOrEmpty(query[name]);

    private static string? FindMistake(ApiParameter parameter, IQueryCollection query)
    {
        var name = parameter.Name;
        var given = query[name];
        if (given.Count > 1 && !parameter.IsRepeatable) return $"{name} can be given only once";
        if (given.FirstOrDefault(value => parameter.Normalize(value ?? "") is null) is { } invalid)
            return $"{name}={invalid}: expected {parameter.DescribeValues()}";
        var lacksOther = parameter.Requires is not null && Has(query, name) && !Has(query, parameter.Requires);
        return lacksOther ? $"{name} requires {parameter.Requires}" : null;
    }

    private ApiFault Reject(string code, string parameter, string mistake)
    {
        List<string> names = [.. Parameters.Select(known => known.Name)];
        if (code != ApiFault.InvalidParameter)
            mistake += names.Count == 0 ? ": this route has none" : $": the parameters are {string.Join(", ", names)}";
        return ApiFault.Create(StatusCodes.Status400BadRequest, mistake) with
        {
            Code = code, Parameter = parameter, ValidParameters = names,
        };
    }
}

internal static class ApiOperations
{
    /// <summary>Adds a description to a route, which then rejects requests with other or invalid parameters.</summary>
    /// <param name="describe">Called for each request, so that a node keeps no description in memory.</param>
    public static void Describe(this IEndpointConventionBuilder route, Func<ApiOperation> describe) =>
        route.Add(endpoint =>
        {
            var serve = endpoint.RequestDelegate!;
            endpoint.Metadata.Add(describe);
            endpoint.RequestDelegate = context =>
                describe().Check(context.Request) is { } error ? error.WriteAsync(context) : serve(context);
        });
}
