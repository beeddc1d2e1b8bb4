using Weir.Protocol.Checksums;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Cluster.Calls;

/// <summary>Converts an endpoint's tenant rules and backlog limit to the <see cref="EndpointPolicy"/> that writers send
/// to hosts, and converts that policy to the host's route for the endpoint.</summary>
internal static class EndpointPolicies
{
    /// <summary>Hashes a tenant name, so that hosts can look up their own tenants without learning the names of the
    /// others.</summary>
    /// <param name="endpoint">The name by which hosts know the endpoint. It does not reveal the endpoint's
    /// address.</param>
    public static ulong HashTenant(string endpoint, string tenant) =>
        Fnv1a.Add(Fnv1a.Add(Fnv1a.Start, endpoint), tenant);

    /// <returns>Null for the default policy, which sends the data of all tenants and sets no backlog limit.</returns>
    public static EndpointPolicy? Create(string endpoint, TenantRouting tenants, BacklogLimit limit) =>
        tenants is { Others: TenantRule.Send, Listed.Count: 0 } && limit == default ? null : new EndpointPolicy
        {
            OtherTenants = (uint)tenants.Others,
            Tenants = { tenants.Listed.Select(tenant => HashTenant(endpoint, tenant)).Order() },
            BacklogBytesMax = limit.BytesMax,
            DropsOldest = limit.DropsOldest,
        };

    /// <summary>Combines the policies that two writers have for the same endpoint. The result never lets a host skip or
    /// drop data that either policy would keep.</summary>
    public static EndpointPolicy? Merge(EndpointPolicy? one, EndpointPolicy? other) =>
        one is null || other is null ? null : new EndpointPolicy
        {
            OtherTenants = Math.Min(one.OtherTenants, other.OtherTenants),
            Tenants = { one.Tenants.Union(other.Tenants).Order() },
            BacklogBytesMax = Math.Min(one.BacklogBytesMax, other.BacklogBytesMax) <= 0
                ? 0 : Math.Max(one.BacklogBytesMax, other.BacklogBytesMax),
            DropsOldest = one.DropsOldest && other.DropsOldest,
        };

    public static EndpointRoute CreateRoute(DirectoryEntry entry)
    {
        var policy = entry.Policy ?? new EndpointPolicy();
        var listed = policy.Tenants.ToHashSet();
        var moved = entry.Moved.Select(lane => (lane.Endpoint, lane.Tenant)).ToHashSet();
        var others = policy.OtherTenants <= (uint)TenantRule.Skip ? (TenantRule)policy.OtherTenants : TenantRule.Hold;
        return new EndpointRoute(
            entry.Name, tenant => listed.Contains(HashTenant(entry.Name, tenant)) ? TenantRule.Send : others,
            new BacklogLimit(policy.BacklogBytesMax, policy.DropsOldest))
        {
            Predecessors = entry.FormerNames,
            IsDefaultTenant = tenant => entry.DefaultTenant == HashTenant(entry.Name, tenant),
            HasEntry = tenant => listed.Contains(HashTenant(entry.Name, tenant)),
            IsMovedHere = (endpoint, tenant) => moved.Contains((endpoint, HashTenant(endpoint, tenant))),
        };
    }
}
