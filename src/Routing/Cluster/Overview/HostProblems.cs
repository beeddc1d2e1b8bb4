using Weir.Protocol.Cluster;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Hosts of the inventory that are missing, cannot start, or stopped with undelivered data.</summary>
internal sealed class HostProblems : IProblemKind
{
    public IEnumerable<Problem> Find(ClusterFacts facts) => facts.AbsentHosts.Select(host => Problem.Create(
        GetKind(host).Create(host.IsBehindCopy ? "" : host.LostWriter ?? "")
            .With("copy", host.IsBehindCopy ? host.LostWriter : null).With("address", facts.FindWriterAddress(host.Id))
            .WithPositive("backlog", host.BacklogBytes).With("id", host.Id).With("is_lower_bound", host.IsLowerBound)
            .WithPositive("dead_letters", host.Remainder?.DeadLetters ?? 0)
            .WithPositive("held_lines", host.Remainder?.HeldLines ?? 0)
            .WithPositive("lag", host.Remainder?.LagSeconds ?? 0).With("error", host.StartError),
        GetName(facts, host), "node", $"nodes/{host.Id}", host.LastSeen) with
    {
        Title = $"{(host.IsWriter ? "writer" : "host")} {GetName(facts, host)}",
    });

    public string Describe(ClusterFacts facts, IReadOnlyList<Problem> found)
    {
        if (facts.AbsentHosts.Any(host => host.IsBehindCopy))
            return $"a writer was copied, and {Amount.Of(found.Count, "node is", "nodes are")} not heard";
        if (facts.AbsentHosts.Any(host => host.LostWriter is not null))
            return $"a writer is unreachable, and {Amount.Of(found.Count, "node is", "nodes are")} not heard";
        var failing = facts.AbsentHosts.Count(host => host.CannotStart);
        if (failing > 0)
        {
            var others = Amount.Of(found.Count - failing, "other node is", "other nodes are");
            return $"{Amount.Of(failing, "host")} cannot start{(failing < found.Count ? $", and {others} down" : "")}";
        }

        var stopped = facts.AbsentHosts.Count(host => host.Status == HostStatus.Stopped);
        var missing = $"{Amount.Of(found.Count - stopped, "node")} went silent";
        var left = facts.AbsentHosts.Any(host => host.Remainder is not null) ? "undelivered data" : "a backlog";
        return stopped == 0 ? missing
            : $"{Amount.Of(stopped, "host")} stopped with {left}{(stopped < found.Count ? $", and {missing}" : "")}";
    }

    private static string GetName(ClusterFacts facts, InventoryHost host)
    {
        var shown = facts.Names.Of(host.Id);
        return shown != host.Id ? shown : host.Name;
    }

    private static FaultKind GetKind(InventoryHost host) => host.Status switch
    {
        _ when host.CannotStart => FleetFaults.HostCannotStart,
        HostStatus.Stopped => FleetFaults.HostStopped,
        HostStatus.Unknown => FleetFaults.HostUnknown,
        _ => FleetFaults.HostMissing,
    };
}
