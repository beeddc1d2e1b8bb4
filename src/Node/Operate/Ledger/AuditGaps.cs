using Weir.Node.Operate.Requests;
using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>Finds the nodes whose lines an audit cannot compare: stopped nodes, hosts that did not collect
/// in the period, and nodes that share their identity with a copy of themselves. Pure.</summary>
internal static class AuditGaps
{
    private const string Forget = "; if one is gone for good, run `weir cluster forget NAME`";

    private static readonly string[] CopyCodes =
        [LinkFaults.CopiedStorage.Code, NodeFaults.DuplicateId.Code, FleetFaults.WriterCopied.Code];

    public static bool HasSentLines(LedgerRow row) =>
        row.Note is { Outcome: LedgerOutcome.Delivered or LedgerOutcome.Waiting, Lines: > 0 }
        && FragmentKinds.Of(row.Note.Destination) == FragmentKind.LokiPush;

    /// <param name="ledgers">The last reports of departed hosts.</param>
    /// <returns>The names of the stopped hosts that have delivered lines since that time, or may have.</returns>
    public static IEnumerable<string> ListStoppedHosts(
        IEnumerable<InventoryHost> nodes, IEnumerable<DepartedLedger> ledgers, DateTimeOffset since)
    {
        var summaries = ledgers.ToLookup(ledger => ledger.Host.Id, ledger => ledger.Summary);
        foreach (var host in nodes.Where(node => node is { Status: HostStatus.Stopped, IsWriter: false }))
        {
            // A host's last report covers at most a day, so it may be missing or omit lines from the audited period.
            var summary = summaries[host.Id].FirstOrDefault();
            var isTruncated = summary is null ? host.LastSeen > since.AddHours(LedgerSummary.HoursMax + 1)
                : summary.Since > since && summary.Since > summary.SpoolCreatedAt;
            var hasSent = summary?.Rows.Any(row => row.Hour >= since && HasSentLines(row)) == true;
            if (hasSent || isTruncated) yield return host.Name;
        }
    }

    /// <returns>The ids of the hosts that joined after the period, and so were not expected in it.</returns>
    public static HashSet<string> ListJoinedLater(IHostInventory? inventory, DateTimeOffset? until) => until is null
        ? [] : [.. (inventory?.ListNodes() ?? []).Where(host => host.JoinedAt >= until).Select(host => host.Id)];

    /// <summary>Lists the hosts that should have collected in the period and did not: those that stopped before its end
    /// and have not returned, and those that were down for all of it and have sent no line with a timestamp in it.
    /// After a shorter absence, a host has continued where it stopped.</summary>
    /// <param name="hasLines">Whether the running host with this id has sent lines of the period.</param>
    public static List<InventoryHost> ListIdleHosts(
        IEnumerable<InventoryHost> nodes, HourPeriod period, Func<string, bool> hasLines)
    {
        var hosts = nodes.Where(node => !node.IsWriter).ToList();
        // A reinstalled host has a new id, and its former record stays stopped.
        var running = hosts.Where(host => host.Status == HostStatus.Alive).Select(host => host.Name).ToHashSet();
        return hosts.FindAll(host => !period.EndsBy(host.JoinedAt) && host.Status switch
        {
            HostStatus.Stopped => !period.EndsBy(host.LastSeen) && !running.Contains(host.Name),
            HostStatus.Alive =>
                host.AbsentFrom <= period.Since && period.EndsBy(host.AbsentUntil) && !hasLines(host.Id),
            _ => false,
        });
    }

    /// <returns>The names of the hosts of the period that have stopped, and whose lines cannot be compared.</returns>
    public static List<string> ListStoppedHosts(IHostInventory? inventory, HourPeriod period)
    {
        if (inventory is null) return [];
        var expected = inventory.ListNodes().Where(host => !period.EndsBy(host.JoinedAt));
        return [.. ListStoppedHosts(expected, inventory.ReadLedgers(period.Since), period.Since)];
    }

    /// <param name="idle">From <see cref="ListIdleHosts"/>.</param>
    public static IEnumerable<string> Describe(
        Members members, IEnumerable<KnownWriter> writers, HourPeriod period, List<InventoryHost> idle)
    {
        var since = period.Since;
        var heard = members.All;
        List<string> stopped =
        [
            .. ListStoppedHosts(members.Inventory, period),
            .. writers.Where(writer => !writer.IsExpected && writer.LastLinesAtMs > 0)
                .Where(writer => writer.LastLinesAtMs >= since.ToUnixTimeMilliseconds()).Select(writer => writer.Name),

            // A RabbitMQ fleet has no inventory, and remembers its nodes for an hour.
            .. heard.Where(node => !members.AreLinked && !node.IsLive && node.LastSeen >= since)
                .Where(node => node.State.Roles.Contains(NodeSelf.Agent)).Select(node => node.State.Name),
        ];
        if (stopped.Count > 0)
        {
            yield return $"the lines of stopped nodes are not compared: {PathGroups.Abbreviate(stopped)}. Start them"
                + (members.AreLinked ? Forget : ", or use --since to audit only later hours");
        }

        // A host that has stopped with undelivered data is already named as an absent node.
        var byStatus = idle.Where(host => host.Status == HostStatus.Alive || !host.HasUndeliveredData)
            .ExceptBy(stopped, host => host.Name).OrderBy(host => host.Name, StringComparer.Ordinal)
            .ToLookup(host => host.Status, host => host.Name);
        if (byStatus[HostStatus.Stopped].ToList() is [_, ..] down)
        {
            yield return $"stopped hosts have collected nothing in the period: {PathGroups.Abbreviate(down)}. "
                + $"Start them{Forget}";
        }

        if (byStatus[HostStatus.Alive].ToList() is [_, ..] returned)
        {
            yield return "hosts were down for the whole period, and have no lines with timestamps in it: "
                + $"{PathGroups.Abbreviate(returned)}. Lines that they read later can have a later time: audit again "
                + "without --until";
        }

        var copied = heard.Where(node => node.IsLive && node.State.Faults.Any(fault => CopyCodes.Contains(fault.Code)));
        foreach (var node in copied)
        {
            yield return $"node {node.State.Name} shares its identity with a copy, and only the lines of one of them "
                + "are compared; the status has the remedy";
        }
    }
}
