using Weir.Node.Fleet.RemoteConfig.Planning;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Checking.Planning;

/// <summary>Finds the tenants that only the candidate uses, and that the writers would not deliver.</summary>
internal static class TenantChanges
{
    /// <param name="before">The running pipeline. Both it and <paramref name="after"/> must have been replayed.</param>
    /// <param name="findRoutes">The writers' endpoints for a destination.</param>
    public static void Describe(
        ReplayGraph before, ReplayGraph after, Func<string, IReadOnlyList<EndpointRoute>> findRoutes,
        Disclosure configured, HostPlan plan)
    {
        var disclosure = new Disclosure(before.Output.Select(line => line.Labels).Distinct()
            .Select(labels => labels.ToString()), configured);
        foreach (var (destination, tenant, _) in List(after).Except(List(before)).Where(IsHeld)
            .DistinctBy(route => route.Destination))
        {
            var shown = FaultText.Cut(disclosure.Filter(tenant), PlanLimits.ValueLengthMax);
            plan.Warn(PlanWarning.TenantHeld, $"{destination}: the writers have no entry for "
                + (tenant.Length > 0 ? $"the tenant \"{shown}\"" : "lines without a tenant")
                + ", and would hold these lines.");
            plan.Objection ??= RolloutFaults.Undeliverable.Create(destination).With("tenant", shown);
        }

        bool IsHeld((string Destination, string Tenant, EndpointChoice? Choice) route) =>
            findRoutes(route.Destination).Where(one => route.Choice?.Contains(one.Name) ?? !one.IsSelective)
                .Select(one => one.GetRule(route.Tenant)).ToList() is [_, ..] rules
            && (rules.Contains(TenantRule.Hold) || !rules.Contains(TenantRule.Send));
    }

    /// <summary>Lists the destinations and tenants that a pipeline uses. A <c>tenant_id</c> counts even if no sampled
    /// line uses it, so that quiet hosts are checked too.</summary>
    private static IEnumerable<(string Destination, string Tenant, EndpointChoice? Choice)> List(ReplayGraph graph) =>
        graph.Output.Select(line => line.Route).Concat(
            from component in graph.Components
            where component.Options is WriteOptions { TenantId.Length: > 0 }
            select (component.Id, ((WriteOptions)component.Options!).TenantId, (EndpointChoice?)null));
}
