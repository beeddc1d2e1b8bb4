using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Memory;

namespace Weir.Routing.Delivery.Builders;

/// <summary>The tenant under which a destination stores entries.</summary>
/// <param name="Tenant">The entries' own tenant, or <see cref="TenantChoice.Overflow"/>.</param>
/// <param name="IsSurplus">Whether the tenant gets no lane, so that its entries are stored as dead letters.</param>
internal readonly record struct TenantAdmission(string Tenant, bool IsSurplus)
{
    /// <summary>Whether the entries' own tenant exceeds <c>max_tenants</c>.</summary>
    public bool IsRefused => IsSurplus || Tenant == TenantChoice.Overflow;
}

/// <summary>Tracks the tenants of a destination and limits their number, because each costs memory and lines can name
/// any tenant. Thread-safe.</summary>
internal sealed class DestinationTenants(HeapRoom room)
{
    /// <summary>Surplus tenants cost a builder each, so there may be as many as <c>max_tenants</c>, and at least this
    /// many. Beyond that, the tenant is a runaway value such as a request id.</summary>
    public const int SurplusMin = 1000;

    /// <summary>A destination can have this many tenants, whatever else fills the heap.</summary>
    private const int GuaranteedCount = 16;

    /// <summary>Surplus tenants get the room of 1/3 of the tenants that fit. Each costs a third of a tenant.</summary>
    private const int TenantsPerSurplus = 3;

    private readonly Lock _gate = new();
    private readonly KeptMemory _memory = new(room, GuaranteedCount * MemoryCosts.Tenant);
    private readonly HashSet<string> _tenants = new(StringComparer.Ordinal);
    private readonly HashSet<string> _surplus = new(StringComparer.Ordinal);
    private int _version;
    private volatile bool _isFull;
    private long _bytesEach = MemoryCosts.Tenant;
    private MemoryLimit? _reached;

    public int Count
    {
        get
        {
            lock (_gate) return _tenants.Count;
        }
    }

    /// <summary>The limit for which tenants are rejected, if the heap has lowered it.</summary>
    public MemoryLimit? ReachedLimit
    {
        get
        {
            lock (_gate) return _reached;
        }
    }

    /// <summary>Changes when tenants are removed, which invalidates cached admissions.</summary>
    public int Version => Volatile.Read(ref _version);

    /// <summary>Whether a tenant was rejected since idle tenants were last removed.</summary>
    public bool IsFull => _isFull;

    /// <summary>Configured tenants are always admitted, so that stray ids cannot displace them.</summary>
    public TenantAdmission Admit(string tenant, DestinationSettings settings)
    {
        if (IsConfigured(tenant, settings) || TryUse(tenant, settings))
            return new TenantAdmission(tenant, IsSurplus: false);

        lock (_gate)
        {
            var surplus = room.Fit(Math.Max(settings.TenantsMax, SurplusMin), TenantsPerSurplus * MemoryCosts.Tenant);
            if (_surplus.Count < surplus.Value) _surplus.Add(tenant);
            return _surplus.Contains(tenant)
                ? new TenantAdmission(tenant, IsSurplus: true)
                : new TenantAdmission(TenantChoice.Overflow, IsSurplus: false);
        }
    }

    /// <returns>False if the tenant is new and the limit is reached.</returns>
    public bool TryUse(string tenant, DestinationSettings settings)
    {
        lock (_gate)
        {
            if (tenant.Length == 0 || _tenants.Contains(tenant)) return true;
            if (_tenants.Count < settings.TenantsMax)
            {
                _bytesEach = (long)MemoryCosts.Tenant * Math.Max(settings.Endpoints.Count, 1);
                if (_memory.TryResize((_tenants.Count + 1) * _bytesEach)) return _tenants.Add(tenant);
                _reached = _memory.DescribeLimit(_tenants.Count, settings.TenantsMax, _bytesEach);
            }

            _isFull = true;
            return false;
        }
    }

    /// <summary>Admits a tenant whose dead letters wait for a place. New data goes first, so a tenth of the places
    /// stays free, and none is given while other tenants are rejected.</summary>
    public bool TryReadmit(string tenant, DestinationSettings settings)
    {
        if (IsConfigured(tenant, settings)) return true;
        lock (_gate)
        {
            if (_tenants.Contains(tenant)) return true;
            var hasPlace = !_isFull && _tenants.Count < settings.TenantsMax - settings.TenantsMax / 10;
            return hasPlace && TryUse(tenant, settings);
        }
    }

    /// <summary>Removes all admitted tenants that are not in <paramref name="used"/>, and all surplus tenants that are
    /// not in <paramref name="surplus"/>.</summary>
    public void Keep(IReadOnlySet<string> used, IReadOnlySet<string> surplus)
    {
        lock (_gate)
        {
            var before = _tenants.Count;
            _tenants.IntersectWith(used);
            _surplus.IntersectWith(surplus);
            if (_tenants.Count < before || _isFull) Volatile.Write(ref _version, _version + 1);
            _tenants.UnionWith(used);
            _tenants.Remove("");
            _tenants.Remove(TenantChoice.Overflow);
            _memory.Resize(_tenants.Count * _bytesEach);
            _isFull = false;
            _reached = null;
        }
    }

    /// <summary>Returns the tenants' memory to the room. Call it when the destination stops.</summary>
    public void Release()
    {
        lock (_gate) _memory.Resize(0);
    }

    private static bool IsConfigured(string tenant, DestinationSettings settings) =>
        tenant == settings.TenantChoice.Id || settings.Tenants.Values.Any(routing => routing.Listed.Contains(tenant));
}
