namespace Weir.Node.Cluster.Enrolment;

/// <summary>A host that has joined the cluster.</summary>
/// <param name="Since">When it joined, or was revoked.</param>
/// <param name="Status">alive, stopped, missing, retired or unknown. Null from a writer of release 0.2.</param>
/// <param name="BacklogBytes">Compressed, at its last report.</param>
/// <param name="HasUndeliveredData">It has a backlog, or it left dead letters, held lines or lag behind.</param>
/// <param name="IsLowerBound">Applies to the time when it was last seen, and to the backlog.</param>
/// <param name="IsProblem">The status reports it.</param>
internal sealed record EnrolledHost(
    string Id, string Name, bool IsRevoked, DateTimeOffset Since, string? Status = null,
    DateTimeOffset? LastSeen = null, long BacklogBytes = 0, bool HasUndeliveredData = false, bool IsLowerBound = false,
    bool IsProblem = false)
{
    /// <summary>Problems come first, then the other absent hosts, the running ones and the retired ones.</summary>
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

/// <param name="IsStored">False: it is in force, and the writer's database has not taken it yet.</param>
/// <param name="UnreachedWriters">The names of those that have not confirmed the change. Null from a writer of release
/// 0.11.0 or earlier.</param>
internal sealed record HostRevoked(
    string Id, string Name, bool IsStored, IReadOnlyList<string>? UnreachedWriters = null);

/// <param name="IsStored">As in <see cref="HostRevoked"/>.</param>
/// <param name="BacklogBytes">Of a host: what it had not delivered at its last report.</param>
/// <param name="UnreachedWriters">As in <see cref="HostRevoked"/>.</param>
internal sealed record NodeForgotten(
    string Id, string Name, bool IsStored, long BacklogBytes = 0, IReadOnlyList<string>? UnreachedWriters = null);

/// <param name="Hosts">As they were before. Hosts that are running or retired are left out.</param>
/// <param name="IsStored">As in <see cref="HostRevoked"/>.</param>
/// <param name="UnreachedWriters">As in <see cref="HostRevoked"/>.</param>
internal sealed record HostsForgotten(
    IReadOnlyList<EnrolledHost> Hosts, bool IsStored, IReadOnlyList<string>? UnreachedWriters = null);

/// <param name="RateBytes">Of lines, a second; 0: as the configuration says.</param>
/// <param name="IsStored">As in <see cref="HostRevoked"/>.</param>
/// <param name="UnreachedWriters">As in <see cref="HostRevoked"/>.</param>
internal sealed record TenantLimited(
    string Tenant, long RateBytes, long BurstBytes, bool IsStored, IReadOnlyList<string>? UnreachedWriters = null);

/// <param name="Actor">The name of the token; "" for the writer's own admin endpoint.</param>
/// <param name="Writer">The name of the writer that served the request.</param>
internal sealed record HistoryEntry(DateTimeOffset Time, string Actor, string Writer, string Action, string Target);
