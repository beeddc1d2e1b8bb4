using Weir.Node.Operations.DeadLetters;
using Weir.Node.Operations.Requests;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;

namespace Weir.Node.Operations.Top;

/// <summary>What the node answered last.</summary>
/// <param name="Letters">Null while nobody looks at them.</param>
internal sealed record TopData(
    ClusterOverview Overview, ClusterAnswer Cluster, IReadOnlyList<DestinationView> Destinations,
    IReadOnlyList<DeadLetterAnswer>? Letters)
{
    /// <summary>Dead letters that are listed.</summary>
    private const int LettersMax = 1000;

    public NodeNames Names => field ??= AdminClient.NamesOf(Cluster.Members);

    public static async Task<TopData> ReadAsync(AdminClient client, TopView view, CancellationToken cancel) => new(
        await client.GetOverviewAsync(cancel),
        await client.GetAsync<ClusterAnswer>("/api/v1/cluster", cancel),
        await client.GetAsync<List<DestinationView>>("/api/v1/destinations", cancel),
        view != TopView.DeadLetters ? null
            : await client.GetAsync<List<DeadLetterAnswer>>($"/api/v1/deadletters?limit={LettersMax}", cancel));
}
