using Weir.Node.Features;
using Weir.Node.Operate.Monitoring;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Operate.Nodes;

/// <param name="GivenBack">The number of shards that the writer released to other writers.</param>
/// <param name="Error">Empty if the request to the writer succeeded.</param>
internal sealed record WriterRebalanced(string Node, int GivenBack, string Error);

/// <summary>The response to a lane's <c>retry</c> or <c>accept</c> request.</summary>
/// <param name="Nodes">The names of the nodes that retry immediately, or that have accepted the endpoint's response.
/// The others had nothing to retry or accept.</param>
/// <param name="Errors">One error for each node where the request failed.</param>
internal sealed record LaneRetried(string Lane, IReadOnlyList<string> Nodes, IReadOnlyList<string> Errors);

/// <summary><c>/api/v1/cluster</c> and the related routes for nodes, shards and lanes. Any node answers for the whole
/// cluster.</summary>
internal sealed class ClusterRoutes(Participation cluster, Func<WriterMembership?>? readMembership = null)
    : IAdminRoutes
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapGet("/api/v1/cluster", AnswerClusterAsync).Describe(static () => new(
            "getCluster", "Get the nodes, shards and lanes of the cluster", typeof(ClusterAnswer),
            [
                .. ClusterQuery.DescribePage(), .. ClusterQuery.DescribeLists(),
                ApiParameter.Flag("brief", "In a large fleet, list only the writers and what has problems."),
            ]));
        routes.MapGet("/api/v1/nodes", context => AnswerAsync(context, view => view.Members)).Describe(static () => new(
            "listNodes", "List the nodes", typeof(IReadOnlyList<MemberView>)));
        routes.MapGet("/api/v1/shards", context => AnswerAsync(context, view => view.Shards)).Describe(static () => new(
            "listShards", "List the shards with their owners", typeof(IReadOnlyList<ShardView>)));
        routes.MapGet("/api/v1/tenants", context => AnswerAsync(context, view => view.Tenants))
            .Describe(static () => new(
                "listTenants", "List the backlog and rate of each tenant", typeof(IReadOnlyList<TenantView>)));
        routes.MapGet("/api/v1/destinations", context => AnswerAsync(context, view => view.Destinations))
            .Describe(static () => new(
                "listDestinations", "List the destinations", typeof(IReadOnlyList<DestinationView>)));
        routes.MapGet("/api/v1/nodes/{id}", context => NodeAnswers.AskAsync(
            context, cluster, Id(context), new Request { Details = new Details() })).Describe(static () => new(
            "getNode", "Get the components of a node", typeof(NodeDetails)));
        routes.MapPost("/api/v1/nodes/{id}/drain", context => NodeAnswers.AskAsync(
            context, cluster, Id(context), new Request { Drain = new Drain() })).Describe(static () => new(
            "drainNode", "Let a node deliver its backlog and exit", typeof(DrainAnswer)));
        routes.MapPost("/api/v1/shards/rebalance", RebalanceAsync).Describe(static () => new(
            "rebalanceShards", "Rebalance the shard queues of a RabbitMQ fleet", typeof(List<WriterRebalanced>)));
        routes.MapPost("/api/v1/lanes/{id}/retry", context => RetryAsync(context, acceptsAnswer: false))
            .Describe(static () => new(
                "retryLane", "Retry a lane without waiting for its backoff", typeof(LaneRetried)));
        routes.MapPost("/api/v1/lanes/{id}/accept", context => RetryAsync(context, acceptsAnswer: true))
            .Describe(static () => new(
                "acceptLaneResponse", "Count an endpoint's changed response as a success", typeof(LaneRetried)));
    }

    private static string Id(HttpContext context) => (string)context.Request.RouteValues["id"]!;

    private Task AnswerAsync<T>(HttpContext context, Func<ClusterView, T> answer) =>
        AdminServer.JsonAsync(context, answer(new ClusterView(Roster.Read(cluster.Members).Listed, cluster.Pauses)));

    private Task AnswerClusterAsync(HttpContext context)
    {
        if (!ClusterQuery.TryParse(context.Request.Query, out var query, out var error))
            return AdminServer.TextAsync(context, StatusCodes.Status400BadRequest, error);
        var roster = Roster.Read(cluster.Members);
        var view = new ClusterView(roster.Listed, cluster.Pauses);
        var answer = new ClusterAnswer(
            cluster.Self.Id, view.Members, view.Shards, view.Lanes, view.Broker, view.DeadLetters)
        {
            WriterCluster = ReadNamedMembership(roster.Names),
            Missing = roster.DescribeBacklogGaps(),
        };
        if (query is not null) answer = PagedCluster.Of(answer, query);
        else if (context.Request.Query["brief"] == "true") answer = BriefCluster.Of(answer);
        return AdminServer.JsonAsync(context, answer);
    }

    private WriterMembership? ReadNamedMembership(NodeNames names)
    {
        if (readMembership?.Invoke() is not { } writers) return null;
        return writers with { Members = [.. writers.Members.Select(one => one with { Name = names.Of(one.Id) })] };
    }

    /// <summary>Asks every writer to release the shards that another writer should own.</summary>
    private async Task RebalanceAsync(HttpContext context)
    {
        var answers = await Task.WhenAll(cluster.Members.Writers.Select(async writer => (
            Writer: writer,
            Answer: await cluster.Requests.AskAsync(
                writer, new Request { Rebalance = new Rebalance() }, context.RequestAborted))));
        await AdminServer.JsonAsync(context, answers.Select(one => new WriterRebalanced(
            one.Writer, one.Answer.IsError ? 0 : NodeAnswers.Read<RebalanceAnswer>(one.Answer).GivenBack,
            one.Answer.Error)).ToList());
    }

    private List<LaneView> LanesOf(string id, Roster roster) =>
        [.. new ClusterView(roster.Listed, cluster.Pauses).Lanes.Where(lane => lane.Id == id)];

    public static Task UnknownAsync(HttpContext context, string lane, Roster roster)
    {
        var missing = roster.DescribeBacklogGaps();
        return ErrorResponse.WriteAsync(context, StatusCodes.Status404NotFound, missing.Count == 0
            ? $"lane {lane} not found: see {CommandCatalogue.Lanes}"
            : $"lane {lane} not found on the running nodes: {string.Join("; ", missing)}", CommandCatalogue.Lanes);
    }

    private async Task RetryAsync(HttpContext context, bool acceptsAnswer)
    {
        var id = Id(context);
        var roster = Roster.Read(cluster.Members);
        var nodes = LanesOf(id, roster).Select(lane => lane.Node).Distinct().ToList();
        var isListed = nodes.Count > 0;

        // Send an accept request to all writers, even those that do not list the lane. A writer keeps its warning about
        // an endpoint's response after it has removed the endpoint's idle lanes.
        if (acceptsAnswer)
            nodes = [.. nodes.Union(roster.Running.Where(node => node.IsWriter).Select(node => node.Id))];
        var retry = new RetryLane { Lane = id, AcceptsAnswer = acceptsAnswer };
        var answers = await Task.WhenAll(nodes.Select(async node => (
            Node: node,
            Answer: await cluster.Requests.AskAsync(node, new Request { RetryLane = retry }, context.RequestAborted))));
        var done = answers.Where(one => !one.Answer.IsError && IsDone(NodeAnswers.Read<LaneRetryAnswer>(one.Answer)))
            .Select(one => roster.Names.Of(one.Node)).ToList();
        if (!isListed && done.Count == 0)
        {
            await UnknownAsync(context, id, roster);
            return;
        }

        NodeAnswers.NameMissing(context, roster.DescribeBacklogGaps());
        await AdminServer.JsonAsync(context, new LaneRetried(
            id, done,
            [.. answers.Where(one => one.Answer.IsError).Select(one => one.Answer.Error)]));

        bool IsDone(LaneRetryAnswer answer) => acceptsAnswer ? answer.HasAccepted : answer.HasWaited;
    }
}
