using Weir.Node.Operations.Ledger;
using Weir.Node.Operations.Requests;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Overview;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Node.Operations.Status;

/// <summary>Tells in one line what is wrong with this node: the worst that <c>weir status</c> would name of it
/// alone.</summary>
/// <param name="own">A component whose health is told in another way.</param>
internal sealed class OwnTrouble(Participation cluster, string own, TimeProvider time)
{
    private static readonly TimeSpan Recent = TimeSpan.FromHours(1);

    /// <returns>"" where lines are read and delivered, or only somebody should look at something.</returns>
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
