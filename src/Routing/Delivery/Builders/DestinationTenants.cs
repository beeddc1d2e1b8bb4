using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Tracks the tenants of a destination and limits their number, because each costs memory and lines can name
/// any tenant. Thread-safe.</summary>
internal sealed class DestinationTenants
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _tenants = new(StringComparer.Ordinal);
    private int _version;
    private volatile bool _isFull;

    /// <summary>Changes when tenants are removed, which invalidates cached results of <c>TryUse</c>.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>Whether a tenant was rejected since idle tenants were last removed.</summary>
    public bool IsFull => _isFull;

    /// <summary>Whether an endpoint of the fleet's writers has tenant entries. A host cannot see that in its own
    /// settings.</summary>
    public Func<bool> HasRemoteEntries { get; init; } = () => false;

    /// <summary>Configured tenants are always admitted, so that stray ids cannot displace them.</summary>
    /// <returns>False if the tenant is new and the limit is reached.</returns>
    public bool TryUse(string tenant, DestinationSettings settings) => tenant == settings.TenantChoice.Id
        || settings.Tenants.Values.Any(routing => routing.Listed.Contains(tenant))
        || TryUse(tenant, settings.TenantsMax);

    /// <summary>The tenant for entries whose own was not admitted.</summary>
    public string GetOverflowTenant(DestinationSettings settings) =>
        settings.TenantChoice.Label.Length > 0 || settings.Tenants.Count > 0 || HasRemoteEntries()
            ? TenantChoice.Overflow : settings.TenantChoice.Id;

    /// <returns>False if the tenant is new and the limit is reached.</returns>
    public bool TryUse(string tenant, int tenantsMax)
    {
        lock (_gate)
        {
            if (tenant.Length == 0 || _tenants.Contains(tenant)) return true;
            if (_tenants.Count >= tenantsMax)
            {
                _isFull = true;
                return false;
            }

            return _tenants.Add(tenant);
        }
    }

    /// <summary>Removes all tenants that are not in <paramref name="used"/>.</summary>
    public void Keep(IReadOnlySet<string> used)
    {
        lock (_gate)
        {
            var before = _tenants.Count;
            _tenants.IntersectWith(used);
            if (_tenants.Count < before || _isFull) Volatile.Write(ref _version, _version + 1);
            _tenants.UnionWith(used);
            _tenants.Remove("");
            _tenants.Remove(TenantChoice.Overflow);
            _isFull = false;
        }
    }
}
