using System.Text.Json.Nodes;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Deliver.Store;

/// <summary>Loki's <c>query</c> and <c>query_range</c>.</summary>
internal sealed class QueryRoutes(StoreReader reader, TimeProvider time) : IAdminRoutes
{
    public const int LimitDefault = 100;

    /// <summary>The limit on entries in one response, as in Loki.</summary>
    public const int LimitMax = 5000;

    public const long HourNanoseconds = 3600 * UnixNanoseconds.PerSecond;

    /// <summary>The header with which Grafana asks for a line's own labels separately from those of its
    /// stream.</summary>
    private const string EncodingFlags = "X-Loki-Response-Encoding-Flags";
    private const string Categorize = "categorize-labels";

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/loki/api/v1/query", ["GET", "POST"], context => AnswerAsync(context, isRange: false));
        routes.MapMethods("/loki/api/v1/query_range", ["GET", "POST"], context => AnswerAsync(context, isRange: true));
        routes.MapMethods("/loki/api/v1/format_query", ["GET", "POST"], FormatAsync);
    }

    private static async Task FormatAsync(HttpContext context)
    {
        var query = await LokiAnswer.ParametersAsync(context, "query") is [var text, ..] ? text : "";
        try
        {
            var formatted = LogQlText.Format(query);
            await LokiAnswer.WriteAsync(context, json => json.WriteStringValue(formatted));
        }
        catch (LogQlException malformed)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            await AdminServer.JsonAsync(
                context, new JsonObject { ["status"] = "invalid-query", ["error"] = malformed.Message });
        }
    }

    private async Task AnswerAsync(HttpContext context, bool isRange)
    {
        context.Response.Headers[PushAnswer.AllStreamsHeader] = "1";
        var request = await QueryRequest.ReadAsync(context, time, isRange ? HourNanoseconds : 0);
        if (!request.TryCheck(LimitDefault, LimitMax, out var fault))
        {
            await LokiAnswer.RefuseAsync(context, fault);
            return;
        }

        try
        {
            var query = LogQlParser.Parse(request.Query);
            if (query is LogQuery lines) await AnswerLinesAsync(context, lines, request, isRange);
            else await AnswerNumbersAsync(context, query, request, isRange);
        }
        catch (Exception refused) when (refused is LogQlException or StoreLimitException)
        {
            await LokiAnswer.RefuseAsync(context, refused.Message);
        }
    }

    private static EntryQuery Prepare(EntryQuery query, HttpContext context, QueryRequest request) =>
        query with { DetectsLevel = request.DetectsLevel, Warn = warning => LokiAnswer.Warn(context, warning) };

    private Task AnswerLinesAsync(HttpContext context, LogQuery query, QueryRequest request, bool isRange)
    {
        // An instant query has no start time, so it selects from all lines up to its time, however old they are.
        var (from, to) = isRange ? (request.From, request.To) : (0, QueryRequest.Behind(request.To));
        var selection = new LineSelection(request.IsForward, request.Limit);
        var entries = Prepare(new EntryQuery(query, from, to), context, request);
        var (tenant, cancel) = (StoreRoutes.TenantOf(context), context.RequestAborted);
        if (isRange && request.Interval > 0) reader.SelectSpaced(tenant, entries, request.Interval, selection, cancel);
        else reader.Select(tenant, entries, selection, cancel);
        var isCategorized = context.Request.Headers[EncodingFlags].ToString()
            .Contains(Categorize, StringComparison.Ordinal);
        return LokiAnswer.WriteResultAsync(context, "streams", json =>
        {
            foreach (var stream in selection.Streams()) StreamJson.Write(json, stream, isCategorized);
        }, isCategorized ? Categorize : "");
    }

    private Task AnswerNumbersAsync(HttpContext context, LogQlQuery query, QueryRequest request, bool isRange)
    {
        if (query is NumberQuery number && !isRange)
        {
            return LokiAnswer.WriteResultAsync(
                context, "scalar", json => StoreSeries.WriteSample(json, request.To, number.Value));
        }

        var steps = isRange ? MetricEvaluation.Steps(request.From, request.To, request.Step) : [request.To];
        var tenant = StoreRoutes.TenantOf(context);
        var evaluation = new MetricEvaluation((entries, found) =>
            reader.Read(tenant, Prepare(entries, context, request), found, context.RequestAborted));
        var series = evaluation.Evaluate(query, steps);
        return LokiAnswer.WriteResultAsync(context, isRange ? "matrix" : "vector", json =>
        {
            foreach (var one in series) one.Write(json, steps, isRange);
        });
    }
}
