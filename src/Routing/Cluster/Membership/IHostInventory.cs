using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Ledger;

namespace Weir.Routing.Cluster.Membership;

/// <summary>An enrolled host in the inventory.</summary>
/// <param name="LastSeen">Null if the host has never reported.</param>
/// <param name="BacklogBytes">The compressed size of the backlog at the host's last report.</param>
internal sealed record InventoryHost(
    string Id, string Name, HostStatus Status, DateTimeOffset? LastSeen, long BacklogBytes)
{
    /// <summary>Whether lines may be lost: the host is missing, is behind an unreachable writer, has stopped with
    /// undelivered data, or cannot start.</summary>
    public bool IsProblem => Status == HostStatus.Missing || LostWriter is not null
        || (Status == HostStatus.Stopped && HasUndeliveredData) || CannotStart;

    /// <summary>The configuration error that prevents the host's start; null if none is known.</summary>
    public string? StartError { get; init; }

    public bool CannotStart => StartError is not null && Status is HostStatus.Stopped or HostStatus.Missing;

    /// <summary>The name of the unreachable writer that makes the host's status unknown; otherwise null.</summary>
    public string? LostWriter { get; init; }

    public bool HasUndeliveredData => BacklogBytes > 0 || Remainder is not null;

    /// <summary>The undelivered data other than the backlog that a departed host left behind; otherwise null.</summary>
    public HostRemainder? Remainder { get; init; }

    /// <summary>Whether <see cref="LostWriter"/> is a copy of this writer, which is another process with the same id.
    /// <see cref="LostWriter"/> then holds the address of the copy instead of a name.</summary>
    public bool IsBehindCopy { get; init; }

    /// <summary>Whether no writer saw the host depart, so that it may have run later than recorded, and with a larger
    /// backlog.</summary>
    public bool IsLowerBound { get; init; }

    public bool IsWriter { get; init; }

    /// <summary>When the host joined the cluster; null for a writer or a revoked host.</summary>
    public DateTimeOffset? JoinedAt { get; init; }

    /// <summary>The start of the last time that the host was not running for an hour or more, before it returned at
    /// <see cref="AbsentUntil"/>. Both are the Unix epoch if there was none.</summary>
    public DateTimeOffset AbsentFrom { get; init; } = DateTimeOffset.UnixEpoch;

    public DateTimeOffset AbsentUntil { get; init; } = DateTimeOffset.UnixEpoch;

    /// <summary>Whether the node has an embedded store. Null if its release does not report that.</summary>
    public bool? HasStore { get; init; }

    /// <summary>The services that the node ran when it departed; null if they are unknown.</summary>
    public ServiceDigest? Services { get; init; }

    /// <summary>The tenants that the host may send for; empty for all tenants.</summary>
    public IReadOnlyList<string> Tenants { get; init; } = [];
}

/// <summary>The ledger totals that a host reported before it stopped, went missing or was revoked.</summary>
internal sealed record DepartedLedger(InventoryHost Host, LedgerSummary Summary);

/// <summary>A host that is gone, and was the last to watch the workloads of a Kubernetes cluster.</summary>
/// <param name="HasDied">Whether the host disappeared without a goodbye.</param>
internal sealed record LostWatcher(string Id, string Name, DateTimeOffset LastSeen, bool HasDied);

/// <summary>The durable list of hosts, which outlasts what <see cref="Members"/> has in memory.</summary>
internal interface IHostInventory
{
    /// <summary>False while the writer is reading the cluster's decisions.</summary>
    bool IsLoaded { get; }

    /// <summary>The hosts and writers that have reported at some time, and are not retired.</summary>
    IEnumerable<InventoryHost> ListNodes();

    /// <summary>Like <see cref="ListNodes"/>, but may leave out the hosts with these ids. In a large fleet, that saves
    /// looking up thousands of hosts that the caller knows to be alive.</summary>
    IEnumerable<InventoryHost> ListNodesExcept(IReadOnlySet<string> hosts) => ListNodes();

    IEnumerable<LostWatcher> ListLostWatchers() => [];

    bool IsRetired(string id);

    /// <summary>Whether a writer that should be running is not reporting, or has only just returned.</summary>
    bool IsUnreachable(string writer);

    /// <returns>Null unless the node is a writer.</returns>
    string? FindWriterAddress(string id);

    /// <summary>The ledgers of the hosts that departed since the given time, the latest departure first.</summary>
    IEnumerable<DepartedLedger> ReadLedgers(DateTimeOffset since, bool needsTenants = false);

    /// <summary>The nodes that are not running, and may have read lines since the given time.</summary>
    IEnumerable<InventoryHost> ListDeparted(DateTimeOffset since) => [];

    /// <summary>Records that a node has appeared, said goodbye or gone silent. Called outside any lock.</summary>
    /// <param name="last">The node's final goodbye. If null, only its last state is used.</param>
    void Record(Member member, Goodbye? last = null);
}
