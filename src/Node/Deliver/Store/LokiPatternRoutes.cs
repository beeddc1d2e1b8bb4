using System.Text.Json.Nodes;
using Weir.Node.Deliver.Store.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.Entries;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Grouping;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Loki's <c>patterns</c>, for the Patterns tab of Grafana's Logs Drilldown.</summary>
internal sealed class LokiPatternRoutes(ILineStore store, TimeProvider time) : IAdminRoutes
{
    private const int PatternsMax = 300;

    /// <summary>The limit on steps. A longer range uses a multiple of the requested step.</summary>
    private const int StepsMax = 360;

    private const long Second = UnixNanoseconds.PerSecond;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/loki/api/v1/patterns", ["GET", "POST"], AnswerAsync);

    private async Task AnswerAsync(HttpContext context)
    {
        var request = await QueryRequest.ReadAsync(context, time, 3600 * Second);
        if (request.Query.Length == 0)
        {
            await SucceedAsync(context, []);
            return;
        }

        if (!request.TryCheckRange(out var fault))
        {
            await LokiAnswer.RefuseAsync(context, fault);
            return;
        }

        try
        {
            var query = LogQlParser.Parse(request.Query) as LogQuery
                ?? throw new LogQlException(request.Query, 0, "expected a stream selector, found a metric query");
            var filter = new LogFilter { Query = query, DetectsLevel = request.DetectsLevel };
            var lines = new LineQuery(
                filter, Math.Max(0, request.From), Math.Max(0, request.To), StoreRoutes.TenantOf(context));
            await SucceedAsync(context, Group(lines, request.Step, context.RequestAborted));
        }
        catch (LogQlException malformed)
        {
            await LokiAnswer.RefuseAsync(context, malformed.Message);
        }
    }

    private static Task SucceedAsync(HttpContext context, JsonArray patterns) =>
        AdminServer.JsonAsync(context, new JsonObject { ["status"] = "success", ["data"] = patterns });

    private JsonArray Group(LineQuery query, long wantedStep, CancellationToken cancel)
    {
        var step = Math.Max(1, wantedStep / Second) * Second;
        step *= (query.To - query.From - 1) / step / StepsMax + 1;
        var from = query.From / step * step;
        var counter = new PatternCounter(from, step, (int)((query.To - from) / step) + 1);
        try
        {
            store.Visit(query, (stream, time, level, _, line) => counter.Add(stream, time, level, line), cancel);
        }
        catch (StoreDamageException)
        {
            // Damage is ignored, because Loki's patterns are only a sample, and its response has no field for a
            // warning.
        }

        return new JsonArray([.. counter.Table.Complete(PatternsMax).Select(pattern => new JsonObject
        {
            ["pattern"] = TemplateText.ToLokiPattern(pattern.Template),
            ["level"] = LineLevels.NameOf(pattern.Level),
            ["samples"] = new JsonArray([.. pattern.Trend.Index().Where(bucket => bucket.Item > 0)
                .Select(bucket => new JsonArray((from + bucket.Index * step) / Second, bucket.Item))]),
        })]);
    }
}
