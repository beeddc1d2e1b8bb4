using Weir.Node.Operate.Ledger;
using Weir.Node.Operate.Requests;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Node.Operate.Status;

/// <summary>Describes in one line the worst error that <c>weir status</c> would report for this node alone.</summary>
/// <param name="own">A component whose problems are ignored here, because its health is reported in another
/// way.</param>
internal sealed class OwnTrouble(Participation cluster, string own, TimeProvider time)
{
    private static readonly TimeSpan Recent = TimeSpan.FromHours(1);

    /// <returns>The error, or an empty string if the node has only warnings or no problems.</returns>
    public async Task<string> ReadAsync(CancellationToken cancel)
    {
        var self = cluster.Self.Id;
        var now = time.GetUtcNow();
        var since = SinceParameter.HourOf(now - Recent);
        var request = new Request
        {
            ReadLedger = new ReadLedger
            {
                SinceMs = since.ToUnixTimeMilliseconds(), By = nameof(LedgerGrouping.Source),
            },
        };
        var answer = await cluster.Requests.AskAsync(self, request, cancel);
        var lines = answer.IsError
            ? null : new RecentLines(since, now, NodeAnswers.Read<LedgerPart>(answer).Agent);
        var overview = ClusterOverview.Of(
            self, [.. cluster.Members.All.Where(member => member.Id == self)], cluster.Pauses, now, lines);
        var worst = overview.Problems.FirstOrDefault(
            problem => problem.Level == ProblemLevel.Error && problem.Subject != own);
        return worst is null ? "" : $"{worst.Subject}: {worst.Cause}";
    }
}
