using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Requests;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Node.Operate.Status;

/// <summary><c>/api/v1/overview</c>: the health of the whole cluster, with its problems and their remedies.</summary>
internal sealed class OverviewRoutes(Participation cluster, TimeProvider time) : IAdminRoutes
{
    /// <summary>The largest fleet, in nodes, whose ledgers the overview adds up. For a larger one, use <c>weir
    /// ledger</c>.</summary>
    private const int AskedMax = 1024;

    private static readonly TimeSpan RecentMin = TimeSpan.FromHours(1);

    /// <summary>How long the combined ledger is cached. Reading it asks all nodes, so viewers share one
    /// result.</summary>
    private static readonly TimeSpan LinesKeptFor = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Task<RecentLines?> _lines = Task.FromResult<RecentLines?>(null);
    private long _askedAt;

    public void Map(IEndpointRouteBuilder routes) => routes.MapGet(NodeAnswers.OverviewPath, AnswerAsync)
        .Describe(static () => new(
            "getOverview", "Get the health of the cluster and its problems", typeof(ClusterOverview))
        {
            Json = JsonText.PageAnswers,
        });

    private async Task AnswerAsync(HttpContext context)
    {
        var overview = await ReadAsync(LinesKeptFor).WaitAsync(context.RequestAborted);
        if (context.Features.Get<Stranger>() is not null) overview = StrangerOverview.Create(overview);
        await AdminServer.JsonAsync(context, overview, JsonText.PageAnswers);
    }

    /// <param name="linesKeptFor">How old the nodes' ledgers may be.</param>
    public async Task<ClusterOverview> ReadAsync(TimeSpan linesKeptFor)
    {
        var lines = await ReadLinesAsync(linesKeptFor);
        // Refresh this node's state, which could otherwise lack the problem for a loss that the ledger already shows.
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
        if (cluster.Members.Count > AskedMax) return null;
        // Go back far enough to include the oldest backlog.
        var oldest = new ClusterView(cluster.Members.All, cluster.Pauses).Lanes
            .Select(lane => TimeSpan.FromSeconds(lane.LagSeconds)).Append(RecentMin).Max();
        var now = time.GetUtcNow();
        var ledger = await new ClusterLedger(cluster).ReadAsync(
            SinceParameter.HourOf(now - oldest), LedgerGrouping.Source, CancellationToken.None);
        // The ledger's period begins at a whole hour, which can be before any node began to count. In that case, report
        // the time at which the first node began as the start.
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
