namespace Weir.Node.Collect.Sources.Push;

/// <summary>Tracks the tenants that currently push. Each costs memory downstream, so their number is bounded.</summary>
/// <param name="owed">Returns the tenants for which the node still has undelivered data.</param>
internal sealed class ActiveTenants(TimeProvider time, Func<IReadOnlySet<string>> owed)
{
    /// <summary>A tenant that has not pushed for this long can be evicted, unless it still has undelivered
    /// data.</summary>
    public static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    /// <summary>Minimum time between searches for idle tenants, because each search visits all tenants.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _usedAt = new(StringComparer.Ordinal);
    private long? _sweptAt;

    /// <returns>False if a new tenant would exceed the limit.</returns>
    public bool TryUse(string tenant, int tenantsMax)
    {
        lock (_gate)
        {
            if (!_usedAt.ContainsKey(tenant) && _usedAt.Count >= tenantsMax && !HasSwept(tenantsMax)) return false;
            _usedAt[tenant] = time.GetTimestamp();
            return true;
        }
    }

    private bool HasSwept(int tenantsMax)
    {
        if (_sweptAt is { } at && time.GetElapsedTime(at) < SweepInterval) return false;
        _sweptAt = time.GetTimestamp();
        var kept = owed();
        foreach (var (tenant, usedAt) in _usedAt)
            if (time.GetElapsedTime(usedAt) > IdleMax && !kept.Contains(tenant)) _usedAt.Remove(tenant);
        return _usedAt.Count < tenantsMax;
    }
}
