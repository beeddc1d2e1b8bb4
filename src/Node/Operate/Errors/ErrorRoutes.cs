using Weir.Node.Operate.Patterns;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Protocol.Time;
using Weir.Routing.Cluster;
using Weir.Routing.Expressions.Filters;
using Weir.Routing.Expressions.Fingerprints;

namespace Weir.Node.Operate.Errors;

/// <summary><c>/api/v1/logs/errors</c>: the kinds of errors of all nodes.</summary>
internal sealed class ErrorRoutes(
    Participation cluster, TimeProvider time, Func<IReadOnlyDictionary<string, SilenceRecord>?> listSilences,
    DeployReader readDeploys) : IAdminRoutes
{
    public const string Path = $"{SearchRoutes.Path}/errors";
    public const int LimitDefault = 50;
    public const int LimitMax = 1000;

    private const long Day = 24 * 3600 * UnixNanoseconds.PerSecond;

    private readonly DeployMentions _mentions = new(time);

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(Path, AnswerAsync).Describe(static () => new(
        "listErrors", "List the kinds of errors of all nodes", typeof(ErrorsAnswer),
        [
            .. GroupingRequest.DescribeParameters(), ApiParameter.Integer("limit", "The most kinds.", 1, LimitMax),
            ApiParameter.Text("id", "Only this kind, with its details."),
        ]));

    private Task AnswerAsync(HttpContext context) => GroupingRequest.AnswerAsync(
        context, time, (asked, cancel) => ListAsync(asked, context.Features.Get<TenantScope>(), cancel));

    private async Task<ErrorsAnswer> ListAsync(SearchParameters asked, TenantScope? scope, CancellationToken cancel)
    {
        var limit = asked.ReadNumber("limit", LimitDefault);
        var request = await GroupingRequest.ReadAsync(asked, Day, cluster, time, cancel);
        var order = request.Order;
        var id = asked["id"];
        if (id.Length > 0) order.Filter = AddKind(order.Filter, id);

        // Deploys are read from this time on.
        var historyFrom = id.Length > 0 ? 0 : ErrorGrouping.GetComparisonStart(order.From, order.To);
        order.Errors = new GroupErrors { HistoryFrom = historyFrom };
        var silences = new ErrorSilences(listSilences(), time.GetUtcNow().ToUnixTimeMilliseconds());
        var attribution = new NodeAttribution(request.Roster.Nodes, request.Nodes);
        var errors = new FleetErrors(cluster, request, time, attribution, request.Roster.Names)
        {
            ReadDeploysAsync = scope is null ? from => readDeploys(cluster, from, time, cancel) : null,
        };
        var answer = await errors.GroupAsync(limit, showsDetails: id.Length > 0, silences, cancel);
        // A request for one id has read the whole history, so its deploy needs no check.
        if (id.Length > 0) return answer;
        var listed = await _mentions.VerifyAsync(answer.Errors, terms => ReadAllAsync(request, terms, cancel));
        return answer with { Errors = listed };
    }

    /// <summary>Lists the errors of the same period on all nodes, with their first times in all stored lines.</summary>
    private async Task<IReadOnlyList<ErrorAnswer>> ReadAllAsync(
        GroupingRequest asked, string filter, CancellationToken cancel)
    {
        var order = new SearchLines(asked.Order) { Filter = filter, Errors = new GroupErrors() };
        var roster = asked.Roster;
        var request = asked with { Order = order, Nodes = roster.Nodes, Source = PatternSource.Store };
        var errors = new FleetErrors(cluster, request, time, new(roster.Nodes, roster.Nodes), roster.Names)
        {
            ReadDeploysAsync = from => readDeploys(cluster, from, time, cancel),
        };
        return (await errors.GroupAsync(int.MaxValue, showsDetails: false, new ErrorSilences(null, 0), cancel)).Errors;
    }

    private static string AddKind(string filter, string id)
    {
        if (!ErrorKindId.TryParse(id, out _))
            throw new InvalidDataException($"id={id}: expected 12 hexadecimal digits, as {Path} returns them");
        if (filter.Trim() == "{}") filter = "";
        if (LogFilter.ParseSearch(filter).Query is not null)
            throw new InvalidDataException("id cannot be combined with LogQL: use terms such as service=api");
        return $"{filter} {ErrorKindId.Field}={id}";
    }
}
