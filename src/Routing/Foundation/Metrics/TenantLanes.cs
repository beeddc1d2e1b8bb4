namespace Weir.Routing.Foundation.Metrics;

/// <summary>Counts the lanes of each tenant, so that a tenant's state can be removed with its last lane.
/// Thread-safe.</summary>
/// <param name="forget">Called with the tenants that no longer have a lane.</param>
internal sealed class TenantLanes(Action<IReadOnlySet<(string Destination, string Tenant)>> forget)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Destination, string Tenant), int> _lanes = [];

    /// <summary>Counts a new lane. Call it before acquiring any of the tenant's state, such as its metric
    /// series.</summary>
    public void Add(string destination, string tenant)
    {
        lock (_gate) _lanes[(destination, tenant)] = _lanes.GetValueOrDefault((destination, tenant)) + 1;
    }

    /// <summary>Removes lanes that have ended. Pass one item per lane.</summary>
    public void Remove(IEnumerable<(string Destination, string Tenant)> lanes)
    {
        lock (_gate)
        {
            var gone = new HashSet<(string Destination, string Tenant)>();
            foreach (var lane in lanes)
                if (--_lanes[lane] == 0 && _lanes.Remove(lane)) gone.Add(lane);
            // Called under the lock, so that a new lane finds the tenant's state either complete or fully removed.
            if (gone.Count > 0) forget(gone);
        }
    }
}
