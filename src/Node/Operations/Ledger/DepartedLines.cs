using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operations.Ledger;

/// <summary>The part of the fleet's ledger that comes from the last reports of departed hosts.</summary>
/// <param name="Names">Of the hosts that have rows, by id.</param>
/// <param name="Gaps">Why lines of these hosts may be left out.</param>
internal sealed record DepartedLines(
    IReadOnlyList<LedgerBalance> Rows, IReadOnlyDictionary<string, string> Names, IReadOnlyList<string> Gaps)
{
    /// <summary>Stands for the source, destination or tenant, which the totals do not name.</summary>
    public const string Key = "(departed hosts)";

    /// <param name="departed">The latest departure first.</param>
    /// <param name="running">The nodes whose own ledgers are counted.</param>
    public static DepartedLines Sum(
        IEnumerable<DepartedLedger> departed, IReadOnlyList<CountedNode> running, DateTimeOffset since,
        LedgerGrouping by)
    {
        // A host that leaves and enrols again has a new id, and its spool still has the earlier counts. The name tells
        // it from other hosts that were created from one disk image.
        var spools = running.Select(node => (node.Name, node.SpoolCreatedAt.ToUnixTimeMilliseconds())).ToHashSet();
        var ids = running.Select(node => node.Id).ToHashSet();
        var (rows, names, truncated) = (new List<LedgerBalance>(), new Dictionary<string, string>(), 0);
        foreach (var (host, summary) in departed)
        {
            if (ids.Contains(host.Id) || !spools.Add((host.Name, summary.SpoolCreatedAt.ToUnixTimeMilliseconds())))
                continue;
            if (summary.Since > since && summary.Since > summary.SpoolCreatedAt) truncated++;
            foreach (var row in LedgerView.Of(summary.Rows.Where(row => row.Hour >= since), by, host.Id))
            {
                names[host.Id] = host.Name;
                rows.Add(DiscardForgotten(row, host) with
                {
                    Key = by is LedgerGrouping.Node or LedgerGrouping.Hour ? row.Key : Key, Destination = null,
                });
            }
        }

        return new DepartedLines(rows, names, truncated == 0 ? [] :
        [
            $"earlier lines of {Amount.Of(truncated, "departed host")} are not counted: writers keep at most the last "
            + $"{LedgerSummary.HoursMax} hours of each",
        ]);
    }

    /// <summary>Only <c>weir cluster forget</c> retires a host with a backlog, and it acknowledges the loss.</summary>
    public static bool HasDiscardedBacklog(InventoryHost host) =>
        host is { Status: HostStatus.Retired, BacklogBytes: > 0 };

    private static LedgerBalance DiscardForgotten(LedgerBalance row, InventoryHost host) =>
        HasDiscardedBacklog(host) ? row with { Discarded = row.Discarded + row.Waiting, Waiting = default } : row;
}
