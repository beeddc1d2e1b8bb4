using Weir.Protocol.Fragments;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Delivery.Ledger;

/// <summary>The ledger's total for one signal.</summary>
/// <param name="Signal"><c>lines</c>, <c>samples</c> or <c>spans</c>.</param>
/// <param name="Drops">The drops by component and reason, largest first.</param>
public sealed record SignalBalance(string Signal, LedgerBalance Total, IReadOnlyList<ComponentDrops> Drops)
{
    /// <param name="rows">Balances that still have their destination, except for those of departed hosts.</param>
    internal static IReadOnlyList<SignalBalance> Sum(IEnumerable<LedgerBalance> rows) =>
    [
        .. rows.GroupBy(GetSignal).OrderBy(same => same.Key, StringComparer.Ordinal).Select(same => new SignalBalance(
            same.Key,
            LedgerView.Sum(same).As(LedgerGrouping.Source).SeparateBranches() with
            {
                Key = null, Node = null, Destination = null,
            },
            [
                .. same.GroupBy(row => row.Destination ?? "").SelectMany(
                    at => LedgerView.Sum(at).Dropped, (at, drop) => new ComponentDrops(at.Key, drop.Reason, drop.Lines))
                    .OrderByDescending(drop => drop.Count),
            ])),
    ];

    internal static string GetSignal(LedgerBalance row) =>
        row.Kind == LedgerKind.Samples ? SignalNames.Samples : SignalNames.Of(row.Destination ?? "");

    /// <returns>Such as <c>12 lines, 300 samples and 1 span</c>.</returns>
    internal static string DescribeRead(IEnumerable<SignalBalance> signals)
    {
        string[] parts = [.. signals.Select(one => Amount.Of(one.Total.Read.Lines, one.Signal[..^1]))];
        return parts.Length > 1 ? $"{string.Join(", ", parts[..^1])} and {parts[^1]}" : string.Concat(parts);
    }
}

/// <summary>The data that the rules of one component dropped for one reason.</summary>
/// <param name="Component">Empty for departed hosts, whose totals name no component.</param>
public sealed record ComponentDrops(string Component, string Reason, long Count);
