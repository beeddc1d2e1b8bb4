using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Routing.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Metrics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>Clears the report of unverified lines from <c>weir status</c> once an audit has found them in the
/// endpoint.</summary>
internal sealed class AuditConfirmation(ISpool spool, LedgerNotes ledger, TimeProvider time) : INodeService
{
    /// <summary>Sends the audited period to all live writers. If a writer does not answer, its report expires by
    /// itself.</summary>
    public static Task SendAsync(
        Participation cluster, AuditAnswer audit, DateTimeOffset now, CancellationToken cancel)
    {
        var period = new ConfirmDelivery
        {
            StartAgeMs = (long)(now - audit.Since).TotalMilliseconds,
            EndAgeMs = (long)(now - audit.Until).TotalMilliseconds,
        };
        return Task.WhenAll(cluster.Members.All.Where(member => member.IsLive && member.IsWriter).Select(async writer =>
            await cluster.Requests.AskAsync(writer.Id, new Request { ConfirmDelivery = period }, cancel)));
    }

    public ValueTask<NodeAnswer> AnswerAsync(Request request, CancellationToken cancel)
    {
        var period = request.ConfirmDelivery;
        var now = time.GetUtcNow();
        foreach (var fault in spool.ListLosses().Where(fault => Losses.IsAuditable(fault["reason"])))
        {
            var lastAt = DateTimeOffset.FromUnixTimeMilliseconds(Parse(fault["until_ms"])) - SpoolLosses.ShownFor;
            var isCovered = (now - fault.Since)?.TotalMilliseconds <= period.StartAgeMs
                && (now - lastAt).TotalMilliseconds >= period.EndAgeMs;
            if (!isCovered) continue;
            ledger.Add(new LedgerNote(Source: "", fault.Subject, "", fault["reason"], -Parse(fault["count"]), 0));
            ledger.RequestCommit?.Invoke();
        }

        return new(new NodeAnswer("", default));

        static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);
    }
}
