using System.Globalization;
using Weir.Node.Operations.Search;
using Weir.Node.Platform.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Operations.Patterns;

/// <summary><c>/api/v1/logs/patterns</c>: the patterns of all nodes, and the effect of a stage.</summary>
internal sealed class PatternRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    public const string Path = $"{SearchRoutes.Path}/patterns";
    public const string StagePath = $"{Path}/stage";

    private const long PeriodDefault = 3600 * UnixNanoseconds.PerSecond;
    private const int SampleSecondsDefault = 5;
    private const int IdLengthMax = 16;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, context => AnswerAsync(context, ListAsync));
        routes.MapGet(StagePath, context => AnswerAsync(context, MeasureAsync));
    }

    private async Task AnswerAsync<T>(HttpContext context, Func<SearchParameters, CancellationToken, Task<T>> answer)
    {
        try
        {
            var asked = new SearchParameters(context.Request.Query, time.GetUtcNow());
            await AdminServer.JsonAsync(context, await answer(asked, context.RequestAborted));
        }
        catch (InvalidDataException mistake)
        {
            await AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, mistake.Message);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The client has disconnected, and the nodes have been told to stop.
        }
    }

    private async Task<PatternsAnswer> ListAsync(SearchParameters asked, CancellationToken cancel)
    {
        var limit = asked.ReadNumber("limit", PatternReport.LimitDefault, PatternTable.PatternsMax);
        return (await GroupAsync(asked, new GroupLines(), cancel)).Report.List(limit);
    }

    private async Task<StageAnswer> MeasureAsync(SearchParameters asked, CancellationToken cancel)
    {
        var (id, keep) = (asked["id"], 0d);
        if (asked["keep"] is { Length: > 0 } text
            && !(double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out keep)
                && keep is >= 0 and < 1))
            throw new InvalidDataException($"keep={text}: expected a share from 0 to below 1, such as 0.1");
        var request = new GroupLines { Expression = asked["expression"], Keep = keep };
        if (id.Length is 0 or > IdLengthMax || !id.All(char.IsAsciiHexDigit) || request.Expression.Length == 0
            || !PatternScan.IsValid(request))
            throw new InvalidDataException($"expected the id and the expression of a pattern, as {Path} returns them");
        var (report, effect) = await GroupAsync(asked, request, cancel);
        return report.DescribeStage(new ReductionStage(id, request.Expression, keep), effect);
    }

    private async Task<(PatternReport Report, StageEffect Effect)> GroupAsync(
        SearchParameters asked, GroupLines request, CancellationToken cancel)
    {
        var order = asked.ReadOrder();
        var source = asked["source"] switch
        {
            // A live sample says nothing about a period that is over.
            "" or "auto" => order.To < asked.Now ? PatternSource.Store : PatternSource.Auto,
            "store" => PatternSource.Store,
            "live" => PatternSource.Live,
            var text => throw new InvalidDataException($"source={text}: expected auto, store or live"),
        };
        order.Group = request;
        if (order.To == long.MaxValue) order.To = Math.Max(asked.Now, order.From);
        if (asked["since"].Length == 0) order.From = Math.Max(0, order.To - PeriodDefault);
        var seconds = asked.ReadNumber("seconds", SampleSecondsDefault, PatternScan.SampleSecondsMax);
        var nodes = asked.ReadNodes(cluster.Members);
        if (order.From == 0)
        {
            // For all that is kept, the trend begins at the oldest line.
            var first = new SearchLines { To = order.To, Tenant = order.Tenant, Limit = 1, IsForward = true };
            if ((await new FleetSearch(cluster, nodes, time).FindAsync(first, cancel)).Lines is [var oldest])
                order.From = Math.Min(oldest.ReadTime(), order.To);
        }

        var fleet = new FleetPatterns(cluster, nodes, order, time);
        return (await fleet.GroupAsync(source, seconds, cancel), fleet.Effect);
    }
}
