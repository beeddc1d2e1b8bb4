using Weir.Node.Operations.Ledger;
using Weir.Node.Operations.Requests;
using Weir.Node.Platform.Http.Server;
using Weir.Node.Platform.Logging;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Node.Operations.Status;

/// <summary><c>/api/v1/overview</c>: whether all of the cluster is well, and what to mend.</summary>
internal sealed class OverviewRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    /// <summary>Nodes of a fleet whose ledgers are added up for it. Of a larger one, <c>weir ledger</c> does
    /// that.</summary>
    private const int AskedMax = 1024;

    private static readonly TimeSpan RecentMin = TimeSpan.FromHours(1);

    /// <summary>All nodes are asked for their ledger, so viewers share an answer.</summary>
    private static readonly TimeSpan LinesKeptFor = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Task<RecentLines?> _lines = Task.FromResult<RecentLines?>(null);
    private long _askedAt;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(NodeAnswers.OverviewPath, async context =>
        await AdminServer.JsonAsync(
            context, await ReadAsync(LinesKeptFor).WaitAsync(context.RequestAborted), JsonText.PageAnswers));

    /// <param name="linesKeptFor">How old the nodes' ledgers may be.</param>
    public async Task<ClusterOverview> ReadAsync(TimeSpan linesKeptFor)
    {
        var lines = await ReadLinesAsync(linesKeptFor);
        // A description from before the ledger was read could lack the problem of a loss that the ledger shows.
        cluster.Presence.RefreshNow();
        var facts = new ClusterFacts(Roster.Read(cluster.Members), cluster.Pauses, time.GetUtcNow()) { Ledger = lines };
        return ClusterOverview.Of(cluster.Self.Id, facts);
    }

    private Task<RecentLines?> ReadLinesAsync(TimeSpan keptFor)
    {
        lock (_gate)
        {
            if (_askedAt != 0 && time.GetElapsedTime(_askedAt) < keptFor) return _lines;
            _askedAt = time.GetTimestamp();
            return _lines = AskAsync();
        }
    }

    /// <returns>Null if the fleet is too large to ask.</returns>
    private async Task<RecentLines?> AskAsync()
    {
        if (cluster.Members.All.Count > AskedMax) return null;
        // Far enough back for all that waits.
        var oldest = new ClusterView(cluster.Members.All, cluster.Pauses).Lanes
            .Select(lane => TimeSpan.FromSeconds(lane.LagSeconds)).Append(RecentMin).Max();
        var now = time.GetUtcNow();
        var ledger = await new ClusterLedger(cluster).ReadAsync(
            SinceParameter.HourOf(now - oldest), LedgerGrouping.Source, CancellationToken.None);
        // It counts by the hour, and a new node has not run for so long.
        var since = ledger.Began > ledger.Since && ledger.Began < now ? ledger.Began : ledger.Since;
        var departed = cluster.Members.Inventory?.ListDeparted(since) ?? [];
        return new RecentLines(since, now, [.. ledger.Rows.Select(row => row.As(LedgerGrouping.Source))])
        {
            IsPartial = ledger.Missing.Count > 0,
            ForgottenBacklogs = departed.Count(DepartedLines.HasDiscardedBacklog),
            Signals = SignalBalance.Sum(ledger.ByDestination),
        };
    }
}
