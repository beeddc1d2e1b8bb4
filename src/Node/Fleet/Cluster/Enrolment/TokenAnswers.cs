namespace Weir.Node.Fleet.Cluster.Enrolment;

/// <summary>A token as the API lists it.</summary>
/// <param name="Tenants">Empty for all tenants.</param>
/// <param name="State">active, expired, revoked or rotated.</param>
/// <param name="CreatedAt">Null, like <paramref name="ExpiresAt"/>, for the unnamed tokens of a role.</param>
internal sealed record ListedToken(
    string Name, string Role, IReadOnlyList<string> Tenants, string State, DateTimeOffset? CreatedAt,
    DateTimeOffset? ExpiresAt);

/// <param name="IsStored">As in <see cref="HostRevoked"/>.</param>
/// <param name="UnreachedWriters">Names of the writers that have not confirmed the revocation.</param>
internal sealed record TokenRevoked(string Name, bool IsStored, IReadOnlyList<string> UnreachedWriters);
