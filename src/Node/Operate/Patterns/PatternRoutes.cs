using System.Globalization;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Grouping;

namespace Weir.Node.Operate.Patterns;

/// <summary><c>/api/v1/logs/patterns</c>: the patterns of all nodes, and the effect of a stage.</summary>
internal sealed class PatternRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    public const string Path = $"{SearchRoutes.Path}/patterns";
    public const string StagePath = $"{Path}/stage";

    private const long PeriodDefault = 3600 * UnixNanoseconds.PerSecond;
    private const int IdLengthMax = 16;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet(Path, context => GroupingRequest.AnswerAsync(context, time, ListAsync)).Describe(static () => new(
            "listPatterns", "Group the lines of all nodes into patterns", typeof(PatternsAnswer),
            [
                .. GroupingRequest.DescribeParameters(),
                ApiParameter.Integer("limit", "The most patterns.", 1, PatternTable.PatternsMax),
            ]));
        routes.MapGet(StagePath, context => GroupingRequest.AnswerAsync(context, time, MeasureAsync))
            .Describe(static () => new(
                "getPatternStage", "Get the stage that drops or samples a pattern", typeof(StageAnswer),
                [
                    .. GroupingRequest.DescribeParameters(),
                    ApiParameter.Text("id", "The id of the pattern.") with { IsRequired = true },
                    ApiParameter.Text("expression", "The expression of the pattern.") with { IsRequired = true },
                    ApiParameter.Text("keep", "The share of its lines to keep, from 0 to below 1. Default: 0."),
                ]));
    }

    private async Task<PatternsAnswer> ListAsync(SearchParameters asked, CancellationToken cancel)
    {
        var limit = asked.ReadNumber("limit", PatternReport.LimitDefault);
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
        SearchParameters asked, GroupLines lines, CancellationToken cancel)
    {
        var request = await GroupingRequest.ReadAsync(asked, PeriodDefault, cluster, time, cancel);
        _ = LogFilter.Parse(request.Order.Filter); // throws if the filter selects a kind of error
        request.Order.Group = lines;
        var fleet = new FleetPatterns(cluster, request, time);
        return (await fleet.GroupAsync(cancel), fleet.Effect);
    }
}
