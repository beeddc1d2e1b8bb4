using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Membership;

/// <summary>An enrolled host in the inventory.</summary>
/// <param name="LastSeen">Null when it has never reported.</param>
/// <param name="BacklogBytes">Compressed, at its last report; 0 while it is alive.</param>
internal sealed record InventoryHost(
    string Id, string Name, HostStatus Status, DateTimeOffset? LastSeen, long BacklogBytes)
{
    /// <summary>Lines may be lost: it is missing, or it stopped with a backlog.</summary>
    public bool IsProblem => Status == HostStatus.Missing || (Status == HostStatus.Stopped && BacklogBytes > 0);
}

/// <summary>The durable list of hosts, which outlasts what <see cref="Members"/> has in memory.</summary>
internal interface IHostInventory
{
    /// <summary>The hosts that are missing, or stopped with a backlog.</summary>
    IReadOnlyList<InventoryHost> FindProblems();

    /// <summary>A node has appeared, said goodbye or gone silent. Not under a lock.</summary>
    /// <param name="backlogBytes">From its last goodbye; null: only its last state tells.</param>
    void Record(Member member, long? backlogBytes = null);
}
