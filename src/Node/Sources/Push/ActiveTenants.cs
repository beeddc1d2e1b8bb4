namespace Weir.Node.Sources.Push;

/// <summary>The tenants that push now. Each costs memory behind the source, so their number is bounded.</summary>
/// <param name="owed">Tenants for which the node still holds something.</param>
internal sealed class ActiveTenants(TimeProvider time, Func<IReadOnlySet<string>> owed)
{
    /// <summary>A tenant that has pushed nothing for so long makes room, unless something of it still waits.</summary>
    public static readonly TimeSpan IdleMax = TimeSpan.FromMinutes(10);

    /// <summary>Looking for idle ones goes through all.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _usedAt = new(StringComparer.Ordinal);
    private long? _sweptAt;

    /// <returns>False: it would be one too many.</returns>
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
