using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Builders;

/// <summary>The tenants of a destination. Each one costs memory, and lines can contain any tenant name, so their number
/// is limited. Any thread can use it.</summary>
internal sealed class DestinationTenants
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _tenants = new(StringComparer.Ordinal);
    private int _version;
    private volatile bool _isFull;

    /// <summary>Changes when tenants are forgotten. Earlier answers are then no longer valid.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>A tenant was refused since the last check for idle ones.</summary>
    public bool IsFull => _isFull;

    /// <summary>Whether an endpoint of the fleet's writers has tenant entries. A host's own settings do not
    /// tell.</summary>
    public Func<bool> HasRemoteEntries { get; init; } = () => false;

    /// <summary>Configured tenants are always admitted, so that stray ids cannot displace them.</summary>
    /// <returns>False when there are too many.</returns>
    public bool TryUse(string tenant, DestinationSettings settings) => tenant == settings.TenantChoice.Id
        || settings.Tenants.Values.Any(routing => routing.Listed.Contains(tenant))
        || TryUse(tenant, settings.TenantsMax);

    /// <summary>The tenant for entries whose own was not admitted.</summary>
    public string GetOverflowTenant(DestinationSettings settings) =>
        settings.TenantChoice.Label.Length > 0 || settings.Tenants.Count > 0 || HasRemoteEntries()
            ? TenantChoice.Overflow : settings.TenantChoice.Id;

    /// <returns>False when there are too many.</returns>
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

    /// <summary>Forgets all other tenants.</summary>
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
