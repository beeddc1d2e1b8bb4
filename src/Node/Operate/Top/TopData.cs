using Weir.Node.Operate.DeadLetters;
using Weir.Node.Operate.Nodes;
using Weir.Node.Operate.Requests;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Operate.Top;

/// <summary>The node's latest responses, from which <c>weir top</c> draws a frame.</summary>
/// <param name="Letters">The dead letters. Null unless their view is open.</param>
internal sealed record TopData(
    ClusterOverview Overview, ClusterAnswer Cluster, IReadOnlyList<DestinationView> Destinations,
    IReadOnlyList<DeadLetterAnswer>? Letters)
{
    /// <summary>The maximum number of dead letters that are listed.</summary>
    private const int LettersMax = 1000;

    /// <summary>The query with which <see cref="Cluster"/> was read. Null if there was none.</summary>
    public ClusterQuery? Query { get; init; }

    public NodeNames Names => field ??= Cluster.Page is { } page
        ? new NodeNames(page.Names.Select(node => (node.Key, node.Value, true))) : AdminClient.NamesOf(Cluster.Members);

    /// <summary>Whether the last response has this view's rows. False just after a change of view, until the next
    /// response.</summary>
    public bool HasRowsOf(TopView view) => Cluster.Page is null || Query?.List == TopPaging.GetList(view);

    public double GetRate(string destination) => Cluster.Page?.BytesPerSecond.GetValueOrDefault(destination)
        ?? Cluster.Lanes.Where(lane => lane.Destination == destination).Sum(lane => lane.BytesPerSecond);

    /// <param name="query">The page to read, or null for the view's first page.</param>
    public static async Task<TopData> ReadAsync(
        AdminClient client, TopView view, ClusterQuery? query, CancellationToken cancel)
    {
        query ??= new ClusterQuery(TopPaging.GetList(view), TopPaging.RowsMax);
        return new TopData(
            await client.GetOverviewAsync(cancel),
            await client.GetAsync<ClusterAnswer>(query.ToPath(), cancel),
            await client.GetAsync<List<DestinationView>>("/api/v1/destinations", cancel),
            view != TopView.DeadLetters ? null
                : await client.GetAsync<List<DeadLetterAnswer>>($"/api/v1/deadletters?limit={LettersMax}", cancel))
        {
            Query = query,
        };
    }
}
