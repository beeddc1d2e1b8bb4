using System.Globalization;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Ledger;

/// <summary>The dimension by which the ledger's rows are summed.</summary>
public enum LedgerGrouping : byte
{
    Source,
    Destination,
    Tenant,
    Node,
    Hour,

    /// <summary>It has no ledger rows, and is computed from the counts of streams.</summary>
    Service,
}

/// <summary>Adds up rows of the ledger.</summary>
public static class LedgerView
{
    /// <param name="node">The id of the node that has the rows.</param>
    /// <returns>A balance for each key and destination.</returns>
    /// <param name="findBranch">Given a source and a component in a branch of a fork, returns where that branch leads.
    /// Returns null for other components.</param>
    public static IReadOnlyList<LedgerBalance> Of(
        IEnumerable<LedgerRow> rows, LedgerGrouping by, string node,
        Func<string, string, string?>? findBranch = null) => Group(
        rows.GroupBy(row => (row.Hour, row.Note.Source, row.Note.Destination, row.Note.Tenant)).Select(account =>
            Sum(account.Select(row => Convert(row.Note, findBranch))).Checked() with
            {
                Key = KeyOf(account.First(), by, node), Hour = account.Key.Hour, Node = node,
            }));

    /// <summary>Sums a writer's outcomes for lines that other nodes have read.</summary>
    /// <returns>A balance for each key, destination and node that read the lines. It does not include the counts of
    /// lines read.</returns>
    public static IReadOnlyList<LedgerBalance> Of(IEnumerable<HandoverRow> rows, LedgerGrouping by) => Group(
        rows.Select(row => LedgerBalance.Of(row.Row.Note) with
        {
            Key = KeyOf(row.Row, by, row.Node), Hour = row.Row.Hour, Node = row.Node,
        }));

    /// <returns>The sums, sorted by key.</returns>
    public static IReadOnlyList<LedgerBalance> Group(IEnumerable<LedgerBalance> balances) =>
    [
        .. balances.GroupBy(one => (one.Key, one.Kind, one.Node, one.Destination))
            .OrderBy(same => same.Key.Key, StringComparer.Ordinal).Select(Sum),
    ];

    public static LedgerBalance Sum(IEnumerable<LedgerBalance> balances) =>
        balances.Aggregate((LedgerBalance?)null, (sum, one) => sum is null ? one : sum + one) ?? new LedgerBalance();

    private static LedgerBalance Convert(in LedgerNote note, Func<string, string, string?>? findBranch)
    {
        var balance = LedgerBalance.Of(note);
        var branch = balance.Dropped.Count > 0 ? findBranch?.Invoke(note.Source, note.Destination) : null;
        if (branch is null) return balance;

        return balance with { Branches = [new BranchDrops(branch, balance.Dropped[0].Reason, note.Lines)] };
    }

    private static string KeyOf(in LedgerRow row, LedgerGrouping by, string node) => by switch
    {
        LedgerGrouping.Source => row.Note.Source,
        LedgerGrouping.Destination => row.Note.Destination,
        LedgerGrouping.Tenant => row.Note.Tenant,
        LedgerGrouping.Node => node,
        _ => row.Hour.ToString("yyyy-MM-dd'T'HH:mm'Z'", CultureInfo.InvariantCulture),
    };
}
