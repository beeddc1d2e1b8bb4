using Weir.Node.Operate.FilterCorrection;
using Weir.Node.Operate.Search;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Expressions.Filters;

namespace Weir.Node.Watch.Services;

/// <param name="Advice">Null if the filter has no known mistake.</param>
/// <param name="ContainsFilter">The filter as <c>contains=true</c> rewrites it; null if it is invalid.</param>
internal sealed record FilterAdviceAnswer(FilterAdvice? Advice, string? ContainsFilter);

/// <summary><c>/api/v1/logs/advice</c>: suggests a correction for a filter. It is in this folder because it needs the
/// list of services.</summary>
internal sealed class FilterAdviceRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes) => routes.MapGet($"{SearchRoutes.Path}/advice", AdviseAsync)
        .Describe(static () => new(
            "getFilterAdvice", "Get a correction of a search filter", typeof(FilterAdviceAnswer),
            [
                .. SearchParameters.DescribeSelection(), ApiParameter.Flag("empty", "The filter has found nothing."),
                ApiParameter.Text("within", "The terms that the filter narrows."),
            ]));

    private async Task AdviseAsync(HttpContext context)
    {
        using var timeUp = new CancellationTokenSource(FilterAdviser.TimeMax, time);
        using var late = CancellationTokenSource.CreateLinkedTokenSource(timeUp.Token, context.RequestAborted);
        var asked = new SearchParameters(context, time.GetUtcNow());
        var isLimited = context.Features.Get<TenantScope>() is not null;
        try
        {
            var adviser = new FilterAdviser(new FleetEvidence(cluster, asked, isLimited, time, late.Token))
            {
                FoundNothing = asked.ReadFlag("empty"), Within = asked["within"].Trim(),
            };
            var filter = asked["filter"];
            var contains = FilterTerms.TryParse(filter) is null ? null : LogFilter.ToContains(filter);
            await AdminServer.JsonAsync(context, new FilterAdviceAnswer(await adviser.AdviseAsync(filter), contains));
        }
        catch (InvalidDataException mistake)
        {
            await ErrorResponse.WriteAsync(context, StatusCodes.Status400BadRequest, mistake.Message);
        }
    }

    /// <summary>Looks up the services, labels and lines that filter advice is based on. It asks the fleet's nodes,
    /// within the request's tenant and time range.</summary>
    private sealed class FleetEvidence(
        Participation cluster, SearchParameters asked, bool isLimited, TimeProvider time, CancellationToken cancel)
        : IFilterEvidence
    {
        private readonly Roster _roster = asked.ReadRoster(cluster.Members);

        public async Task<IReadOnlyList<KnownService>> ListServicesAsync()
        {
            var wanted = new ListServices { OnlyNames = true };
            if (isLimited || asked["tenant"].Length > 0) wanted.Tenants.Add(asked["tenant"]);
            var list = await TryAwaitAsync(new FleetServices(cluster, wanted, time, isLimited).ListAsync([], cancel));
            var rows = list?.Services ?? [];
            return [.. rows.Select(row => new KnownService(row.Name, row.ContainerNames, row.Project, row.Filter))];
        }

        public async Task<IReadOnlyList<KnownLabel>> ListLabelsAsync()
        {
            var order = CreateOrder("");
            order.SkipsSpool = true; // a spool has no index of labels, so searching it would be slow
            order.Buckets = 1;
            order.Step = asked.Now;
            var counts = await TryAwaitAsync(CreateSearch().CountAsync(order, cancel));
            return [.. counts?.Labels.Select(label => new KnownLabel(label.Name, label.Value)) ?? []];
        }

        public async Task<MatchingLine?> FindLineAsync(string filter)
        {
            if (FilterTerms.TryParse(filter) is null) return null;
            var order = CreateOrder(filter);
            order.Limit = 1;
            var found = await TryAwaitAsync(CreateSearch().FindAsync(order, cancel));
            return found?.Lines is [var line, ..] ? new MatchingLine(line.Service, line.Labels) : null;
        }

        public Task<bool> HasNodeAsync(string name) =>
            Task.FromResult(_roster.Nodes.Any(node => node.State.Name == name));

        private static async Task<T?> TryAwaitAsync<T>(Task<T> lookup)
            where T : class
        {
            try
            {
                return await lookup;
            }
            catch (OperationCanceledException)
            {
                return null; // the lookup timed out, but advice that does not depend on it can still be given
            }
        }

        private FleetSearch CreateSearch() => new(cluster, _roster, asked.ReadNodes(_roster), time);

        private SearchLines CreateOrder(string filter) => new()
        {
            Filter = filter, Tenant = asked["tenant"], From = asked.ReadTime("since") ?? 0,
            To = asked.ReadTime("until") ?? long.MaxValue,
        };
    }
}
