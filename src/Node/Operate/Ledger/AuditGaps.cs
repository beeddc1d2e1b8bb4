using Weir.Protocol.Batches;
using Weir.Protocol.Cluster;
using Weir.Protocol.Fragments;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Cluster.Paths;
using Weir.Routing.Delivery.Ledger;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Ports;

namespace Weir.Node.Operate.Ledger;

/// <summary>Finds the nodes whose lines an audit cannot compare: stopped nodes, and nodes that share their identity
/// with a copy of themselves. Pure.</summary>
internal static class AuditGaps
{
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

    public static IEnumerable<string> Describe(Members members, IEnumerable<KnownWriter> writers, DateTimeOffset since)
    {
        var inventory = members.Inventory;
        var heard = members.All;
        List<string> stopped =
        [
            .. ListStoppedHosts(inventory?.ListNodes() ?? [], inventory?.ReadLedgers(since) ?? [], since),
            .. writers.Where(writer => !writer.IsExpected && writer.LastLinesAtMs > 0)
                .Where(writer => writer.LastLinesAtMs >= since.ToUnixTimeMilliseconds()).Select(writer => writer.Name),

            // A RabbitMQ fleet has no inventory, and remembers its nodes for an hour.
            .. heard.Where(node => !members.AreLinked && !node.IsLive && node.LastSeen >= since)
                .Where(node => node.State.Roles.Contains(NodeSelf.Agent)).Select(node => node.State.Name),
        ];
        if (stopped.Count > 0)
        {
            yield return $"the lines of stopped nodes are not compared: {PathGroups.Abbreviate(stopped)}. Start them, "
                + "or use --since to audit only later hours"
                + (members.AreLinked ? "; if one is gone for good, run `weir cluster forget NAME`" : "");
        }

        var copied = heard.Where(node => node.IsLive && node.State.Faults.Any(fault => CopyCodes.Contains(fault.Code)));
        foreach (var node in copied)
        {
            yield return $"node {node.State.Name} shares its identity with a copy, and only the lines of one of them "
                + "are compared; the status has the remedy";
        }
    }
}
