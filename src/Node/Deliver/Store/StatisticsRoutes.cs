using System.Text.Json.Nodes;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Time;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Node.Deliver.Store;

/// <summary>Loki's <c>index/stats</c>, from which Grafana estimates how much a query will read before it
/// runs.</summary>
internal sealed class StatisticsRoutes(StoreReader reader, TimeProvider time) : IAdminRoutes
{
    private const long HourNanoseconds = 3600 * UnixNanoseconds.PerSecond;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/loki/api/v1/index/stats", ["GET", "POST"], AnswerAsync);

    private async Task AnswerAsync(HttpContext context)
    {
        var request = await QueryRequest.ReadAsync(context, time, HourNanoseconds);
        if (!request.TryCheckRange(out var fault))
        {
            await LokiAnswer.RefuseAsync(context, fault);
            return;
        }

        try
        {
            var selector = LogQlParser.ParseSelectorAlone(request.Query);
            var (count, pushes, bytes, entries) = reader.Measure(
                StoreRoutes.TenantOf(context), selector, request.From, request.To, context.RequestAborted);
            await AdminServer.JsonAsync(context, new JsonObject
            {
                ["streams"] = count, ["chunks"] = pushes, ["bytes"] = bytes, ["entries"] = entries,
            });
        }
        catch (LogQlException malformed)
        {
            await LokiAnswer.RefuseAsync(context, malformed.Message);
        }
    }
}
