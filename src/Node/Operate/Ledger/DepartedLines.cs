using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Text;

namespace Weir.Node.Operate.Ledger;

/// <summary>The part of the fleet's ledger that comes from the last reports of departed hosts, which are hosts that
/// have stopped, gone missing or been revoked.</summary>
/// <param name="Names">The names of the hosts that have rows, by id.</param>
/// <param name="Gaps">Messages that say why lines of these hosts may be left out.</param>
internal sealed record DepartedLines(
    IReadOnlyList<LedgerBalance> Rows, IReadOnlyDictionary<string, string> Names, IReadOnlyList<string> Gaps)
{
    private enum Gap { Truncated, WholeDays, NoTenants, NoSelectedTenant, NoServices, NoTotals }

    /// <summary>The key of the row for departed hosts in a ledger that is grouped by source, destination or service,
    /// because their reports name none of these. In a ledger by tenant, it is used for the reports that name no
    /// tenants.</summary>
    public const string Key = "(departed hosts)";

    /// <param name="departed">The last reports of departed hosts, with the latest departure first.</param>
    /// <param name="running">The nodes whose own ledgers are counted.</param>
    /// <param name="expected">The nodes that a complete ledger has to include; null if that is not checked.</param>
    public static DepartedLines Sum(
        IEnumerable<DepartedLedger> departed, IReadOnlyList<CountedNode> running, DateTimeOffset since,
        LedgerGrouping by, IEnumerable<InventoryHost>? expected = null, LedgerScope? scope = null)
    {
        scope ??= LedgerScope.All;
        // Identify a spool by host name and creation time, to count it once. A host that enrols again has a new id but
        // the same counts, and hosts from one disk image differ only in name.
        var spools = running.Select(node => (node.Name, node.SpoolCreatedAt.ToUnixTimeMilliseconds())).ToHashSet();
        var ids = running.Select(node => node.Id).ToHashSet();
        List<LedgerBalance> rows = [];
        Dictionary<string, string> names = [];
        List<(Gap Gap, string Name)> gaps = [];
        foreach (var (host, summary) in departed)
        {
            if (!ids.Add(host.Id) || !spools.Add((host.Name, summary.SpoolCreatedAt.ToUnixTimeMilliseconds())))
                continue;
            gaps.AddRange(FindGaps(summary, since, by, scope).Select(gap => (gap, host.Name)));
            var hasKeys = by is LedgerGrouping.Node or LedgerGrouping.Hour
                || (by == LedgerGrouping.Tenant && summary.IsByTenant);
            foreach (var row in LedgerView.Of(scope.Select(summary.Rows.Where(row => row.Hour >= since)), by, host.Id))
            {
                if (by == LedgerGrouping.Service && row.Kind == LedgerKind.Samples) continue;
                if (by == LedgerGrouping.Service) gaps.Add((Gap.NoServices, host.Name));
                names[host.Id] = host.Name;
                rows.Add(DiscardForgotten(row, host) with { Key = hasKeys ? row.Key : Key, Destination = null });
            }
        }

        gaps.AddRange((expected ?? []).Where(node => !ids.Contains(node.Id)).Select(node => (Gap.NoTotals, node.Name)));
        var hostsByGap = gaps.GroupBy(found => found.Gap, found => found.Name);
        return new DepartedLines(rows, names, [.. hostsByGap.Select(Describe)]);
    }

    /// <summary>Whether the host's backlog counts as discarded. Only <c>weir cluster forget</c> retires a host with a
    /// backlog, and that command acknowledges the loss.</summary>
    public static bool HasDiscardedBacklog(InventoryHost host) =>
        host is { Status: HostStatus.Retired, BacklogBytes: > 0 };

    private static IEnumerable<Gap> FindGaps(
        LedgerSummary summary, DateTimeOffset since, LedgerGrouping by, LedgerScope scope)
    {
        if (summary.Since > since && summary.Since > summary.SpoolCreatedAt) yield return Gap.Truncated;
        if (scope.Tenants is { } tenants)
        {
            // A report names no destinations, so the tenant of lines without their own is unknown.
            var mayBeDefault = tenants.Defaults.Values.Any(tenant => tenant.Length > 0)
                && summary.Rows.Any(row => row.Hour >= since && row.Note.Tenant.Length == 0);
            if (!summary.IsByTenant || mayBeDefault) yield return Gap.NoSelectedTenant;
        }
        else if (by == LedgerGrouping.Tenant && !summary.IsByTenant) yield return Gap.NoTenants;

        var days = summary.Rows.Where(row => row.Hour >= since && row.Hour < summary.HourlySince);
        if (SplitsDay(since) || SplitsDay(scope.Until) || (by == LedgerGrouping.Hour && days.Any()))
            yield return Gap.WholeDays;

        bool SplitsDay(DateTimeOffset? time) =>
            time?.UtcDateTime is { Hour: > 0 } utc && days.Any(row => row.Hour.UtcDateTime.Date == utc.Date);
    }

    private static string Describe(IGrouping<Gap, string> hosts)
    {
        List<string> names = [.. hosts.Order(StringComparer.Ordinal)];
        var noun = hosts.Key == Gap.NoTotals ? "departed node" : "departed host";
        var which = $"{Amount.Of(names.Count, noun)} ({PathGroups.Abbreviate(names)})";
        return hosts.Key switch
        {
            Gap.Truncated => $"earlier lines of {which} are not counted: their last reports do not reach back so far",
            Gap.WholeDays => $"older lines of {which} are counted by whole days (UTC), in the last hour of each day",
            Gap.NoTenants => $"the lines of {which} are counted as of their last report, in the row {Key}: "
                + "the writers have no totals by tenant for them",
            Gap.NoSelectedTenant => $"lines of {which} are not counted: their last reports do not name the tenant",
            Gap.NoServices => $"the lines of {which} are in the row {Key}: their last reports name no services",
            _ => $"the lines of {which} are not counted: the writers have no totals for them",
        };
    }

    private static LedgerBalance DiscardForgotten(LedgerBalance row, InventoryHost host) =>
        HasDiscardedBacklog(host) ? row with { Discarded = row.Discarded + row.Waiting, Waiting = default } : row;
}
