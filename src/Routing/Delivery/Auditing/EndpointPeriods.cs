using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Delivery.Auditing;

/// <summary>A snapshot of a <see cref="DeliveryHistory"/>, indexed for one audit.</summary>
/// <param name="recordedSinceMs">Nothing is known about the endpoints before this time.</param>
/// <param name="startSpreadMs">See <see cref="EndpointCoverage.StartSpreadMs"/>.</param>
internal sealed class EndpointPeriods(IReadOnlyList<EndpointPeriod> periods, long recordedSinceMs, long startSpreadMs)
{
    private readonly ILookup<(string, string?), EndpointPeriod> _byTenant =
        periods.ToLookup(one => (one.Scope.Destination, one.Scope.Tenant));

    private readonly Dictionary<string, long> _firstMs = periods.GroupBy(one => one.Scope.Destination)
        .ToDictionary(same => same.Key, same => same.Min(one => one.SinceMs));

    /// <summary>Finds since when the endpoint's server has received a tenant's lines without interruption, and which
    /// other <c>tenant_id</c> values the endpoint had in that time.</summary>
    /// <param name="tenant">The tenant of the lines; empty for the endpoint's default tenant.</param>
    public EndpointCoverage GetCoverage(string destination, EndpointSettings endpoint, string tenant)
    {
        var candidates = _byTenant[(destination, null)].Concat(_byTenant[(destination, tenant)])
            .Where(one => one.Scope.Host == endpoint.Host).ToList();

        // Under another route, the endpoint may not have got the streams that it gets now.
        var route = candidates.Find(one => one.UntilMs == EndpointPeriod.Open && one.Scope.Name == endpoint.Name)
            ?.Scope.Route;
        candidates.RemoveAll(one => one.Scope.Route.Length > 0 && one.Scope.Route != route);
        var (since, formerTenants) = (EndpointPeriod.Open, new List<FormerTenant>());
        while (FindPrevious() is { } period)
        {
            candidates.Remove(period);
            since = period.SinceMs;
            if (tenant.Length == 0 && period.Scope.TenantId != endpoint.TenantId)
                formerTenants.Add(new FormerTenant(period.Scope.TenantId, period.UntilMs));
        }

        var hasChanged = since != EndpointPeriod.Open && _firstMs[destination] < since;
        var replaced = periods.FirstOrDefault(period => hasChanged && period.UntilMs == since
            && period.Scope.Destination == destination && period.Scope.Host != endpoint.Host
            && (period.Scope.Tenant ?? tenant) == tenant && !HasOnlyChangedRoute(period));
        return new EndpointCoverage(recordedSinceMs, hasChanged ? since : 0, formerTenants)
        {
            StartSpreadMs = startSpreadMs, MovedFrom = replaced?.Scope.Host,
        };

        // Finds the period that ended at "since". It may have another endpoint name, because the name of an unnamed
        // endpoint changes with its tenant_id.
        EndpointPeriod? FindPrevious() =>
            candidates.Find(one => one.UntilMs == since
                && (one.Scope.Name == endpoint.Name || endpoint.FormerNames.Contains(one.Scope.Name)))
            ?? candidates.Find(one => one.UntilMs == since && since != EndpointPeriod.Open
                && one.Scope.TenantId != endpoint.TenantId);
    }

    private bool HasOnlyChangedRoute(EndpointPeriod ended) => periods.Any(
        next => next.SinceMs == ended.UntilMs && (next.Scope with { Route = ended.Scope.Route }) == ended.Scope);
}
