using System.Globalization;
using System.Text.Json.Nodes;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Protocol.Batches;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>The Loki routes that Grafana's Logs Drilldown needs besides queries and volumes: detected labels, detected
/// fields and limits.</summary>
internal sealed class DetectionRoutes(LogStore store, StoreReader reader, TimeProvider time) : IAdminRoutes
{
    private const int LinesDefault = 100;
    private const int LinesMax = 5000;
    private const int FieldsDefault = 1000;
    private const long HourNanoseconds = 3600 * UnixNanoseconds.PerSecond;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/loki/api/v1/detected_labels", ["GET", "POST"], LabelsAsync);
        routes.MapMethods("/loki/api/v1/detected_fields", ["GET", "POST"], context => DetectAsync(context,
            (fields, limit) => new JsonObject
            {
                ["fields"] = new JsonArray([.. fields.Take(limit).Select(Describe)]), ["limit"] = limit,
            }));
        routes.MapMethods("/loki/api/v1/detected_field/{name}/values", ["GET", "POST"], context => DetectAsync(context,
            (fields, limit) => new JsonObject
            {
                ["values"] = new JsonArray([.. ValuesOf(fields, context).Take(limit)]), ["limit"] = limit,
            }));
        routes.MapGet("/loki/api/v1/drilldown-limits", context => AdminServer.JsonAsync(context, new JsonObject
        {
            ["limits"] = new JsonObject
            {
                ["max_entries_limit_per_query"] = LinesMax, ["volume_enabled"] = true, ["retention_period"] = "0s",
            },
            ["pattern_ingester_enabled"] = true,
            ["version"] = NodeVersion.Text,
        }));
    }

    private async Task LabelsAsync(HttpContext context)
    {
        if (await StreamSelection.ReadAsync(context, store, time, "query") is not { } streams) return;
        var labels = streams.SelectMany(stream => stream.Labels.Labels.ToArray()).Distinct()
            .CountBy(label => label.Name).OrderBy(label => label.Key, StringComparer.Ordinal)
            .Select(label => new JsonObject { ["label"] = label.Key, ["cardinality"] = label.Value });
        await AdminServer.JsonAsync(context, new JsonObject { ["detectedLabels"] = new JsonArray([.. labels]) });
    }

    /// <param name="answer">Builds the response from the detected fields and the requested limit.</param>
    private async Task DetectAsync(
        HttpContext context, Func<IEnumerable<KeyValuePair<string, DetectedField>>, int, JsonObject> answer)
    {
        var request = await QueryRequest.ReadAsync(context, time, HourNanoseconds);
        if (!request.TryCheckRange(out var fault))
        {
            await LokiAnswer.RefuseAsync(context, fault);
            return;
        }

        try
        {
            if (LogQlParser.Parse(request.Query) is not LogQuery query)
                throw new LogQlException(request.Query, 0, "field detection requires a log query");
            var lines = new LineSelection(isForward: false, await NumberAsync(context, LinesDefault, "line_limit"));
            var entries = new EntryQuery(query, request.From, request.To) { DetectsLevel = request.DetectsLevel };
            reader.Select(StoreRoutes.TenantOf(context), entries, lines, context.RequestAborted);
            var detected = new DetectedFields();
            foreach (var entry in lines.Streams().SelectMany(stream => stream)) detected.Add(entry);
            await AdminServer.JsonAsync(context, answer(
                detected.Fields.OrderBy(field => field.Key, StringComparer.Ordinal),
                await NumberAsync(context, FieldsDefault, "limit", "field_limit")));
        }
        catch (Exception refused) when (refused is LogQlException or StoreLimitException)
        {
            await LokiAnswer.RefuseAsync(context, refused.Message);
        }
    }

    private static JsonObject Describe(KeyValuePair<string, DetectedField> field) => new()
    {
        ["label"] = field.Key,
        ["type"] = field.Value.Type,
        ["cardinality"] = field.Value.Values.Count,
        ["parsers"] = field.Value.Parsers.Count > 0 ? new JsonArray([.. field.Value.Parsers]) : null,
        ["jsonPath"] = field.Value.Path is { } path ? new JsonArray([.. path]) : null,
    };

    private static IEnumerable<string> ValuesOf(
        IEnumerable<KeyValuePair<string, DetectedField>> fields, HttpContext context) => fields
        .Where(field => field.Key == (string)context.Request.RouteValues["name"]!)
        .SelectMany(field => field.Value.Values).Order(StringComparer.Ordinal);

    private static async Task<int> NumberAsync(HttpContext context, int otherwise, params string[] names) =>
        await LokiAnswer.ParametersAsync(context, names) is [var text, ..]
        && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? Math.Clamp(number, 1, LinesMax) : otherwise;
}
