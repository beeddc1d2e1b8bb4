namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>A host that has joined the cluster.</summary>
/// <param name="Since">When the host joined, or was revoked.</param>
/// <param name="Status">alive, stopped, missing, rejected, retired or unknown.</param>
/// <param name="BacklogBytes">The compressed size of the backlog at the host's last report.</param>
/// <param name="HasUndeliveredData">Whether the host has a backlog, or left dead letters, held lines or unread data
/// behind.</param>
/// <param name="IsLowerBound">Whether <c>LastSeen</c> and <c>BacklogBytes</c> are only lower bounds, because no writer
/// saw the host depart.</param>
/// <param name="IsProblem">Whether <c>weir status</c> reports the host as a problem.</param>
internal sealed record EnrolledHost(
    string Id, string Name, bool IsRevoked, DateTimeOffset Since, string? Status = null,
    DateTimeOffset? LastSeen = null, long BacklogBytes = 0, bool HasUndeliveredData = false, bool IsLowerBound = false,
    bool IsProblem = false)
{
    /// <summary>Returns the host's sort order: problems first, then the other absent hosts, the running ones and the
    /// retired ones.</summary>
    public int GetRank() => Status switch
    {
        _ when IsProblem => 0,
        "alive" => 2,
        "retired" => 3,
        _ => 1,
    };
}

/// <param name="Matched">Hosts that match the filter, on all pages.</param>
internal sealed record HostPage(IReadOnlyList<EnrolledHost> Hosts, int Offset, int Matched);

/// <param name="IsStored">False if the change is in effect, but not in the writer's database yet.</param>
/// <param name="UnreachedWriters">The names of the writers that have not confirmed the change.</param>
internal sealed record HostRevoked(
    string Id, string Name, bool IsStored, IReadOnlyList<string>? UnreachedWriters = null);

/// <param name="IsStored">As in <see cref="HostRevoked"/>.</param>
/// <param name="BacklogBytes">For a host, the size of its backlog at its last report.</param>
/// <param name="UnreachedWriters">As in <see cref="HostRevoked"/>.</param>
internal sealed record NodeForgotten(
    string Id, string Name, bool IsStored, long BacklogBytes = 0, IReadOnlyList<string>? UnreachedWriters = null);

/// <param name="Hosts">The forgotten hosts, in their previous state. Running hosts are left out. So are retired hosts,
/// unless they are still recorded as the watcher of a Kubernetes cluster.</param>
/// <param name="IsStored">As in <see cref="HostRevoked"/>.</param>
/// <param name="UnreachedWriters">As in <see cref="HostRevoked"/>.</param>
internal sealed record HostsForgotten(
    IReadOnlyList<EnrolledHost> Hosts, bool IsStored, IReadOnlyList<string>? UnreachedWriters = null)
{
    /// <summary>The ids in the request that belong to no host.</summary>
    public IReadOnlyList<string> UnknownIds { get => field ?? []; init; }
}

/// <param name="RateBytes">Log bytes per second. 0 if the configured limit applies.</param>
/// <param name="IsStored">As in <see cref="HostRevoked"/>.</param>
/// <param name="UnreachedWriters">As in <see cref="HostRevoked"/>.</param>
internal sealed record TenantLimited(
    string Tenant, long RateBytes, long BurstBytes, bool IsStored, IReadOnlyList<string>? UnreachedWriters = null)
{
    /// <summary>No endpoint configures the tenant, and no running node has a lane for it. The limit is set all the
    /// same, and applies when the tenant sends.</summary>
    public bool IsUnknown { get; init; }
}

/// <param name="Actor">The name of the token; "" for the writer's own admin endpoint.</param>
/// <param name="Writer">The name of the writer that served the request.</param>
internal sealed record HistoryEntry(DateTimeOffset Time, string Actor, string Writer, string Action, string Target);
