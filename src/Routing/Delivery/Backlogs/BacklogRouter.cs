using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Backlogs;

/// <summary>A change to the lanes that stored fragments belong to.</summary>
/// <param name="Affected">The lanes that may gain or lose fragments.</param>
internal abstract record BacklogAction(LaneKey[] Affected)
{
    /// <summary>Moves the backlog of a lane to other endpoints.</summary>
    /// <param name="IsSuccession">True if there is one target, which replaces the lane's endpoint.</param>
    public sealed record Move(LaneKey Lane, CopyTarget[] Targets, bool IsSuccession = false)
        : BacklogAction([Lane, .. Targets.Select(target => Lane with { Endpoint = target.Endpoint })]);

    /// <summary>Applies an endpoint's current rule to the fragments of a tenant that it had no entry for.</summary>
    public sealed record Revise(LaneKey Lane, CopyTarget Rule, bool ChangesLane)
        : BacklogAction(ChangesLane ? [Lane, Lane with { Endpoint = LaneKey.Unrouted }] : []);
}

/// <summary>Decides which lanes fragments belong to, given the routes of their destination. It has no state and does
/// no I/O.</summary>
/// <seealso href="docs/decisions/0066-backlogs.md"/>
internal static class BacklogRouter
{
    /// <summary>Chooses the endpoints of a new fragment. If older fragments have no endpoint yet, the new one is
    /// queued behind them.</summary>
    /// <param name="hasUnassigned">Older fragments wait for the fleet to announce its endpoints.</param>
    /// <param name="hasUnrouted">Older fragments wait because every endpoint skipped the tenant.</param>
    public static (IReadOnlyList<string> Endpoints, IReadOnlyList<string> UnlistedAt) ChooseEndpoints(
        Fragment fragment, IReadOnlyList<EndpointRoute> routes, bool hasUnassigned, bool hasUnrouted)
    {
        if (routes.Count == 0 || (fragment.Endpoints is [LaneKey.Writers] && hasUnassigned))
            return (fragment.Endpoints, fragment.UnlistedAt);
        var tenant = fragment.Key.Tenant;
        var names = fragment.Endpoints is [LaneKey.Writers or LaneKey.Unrouted]
            ? routes.Select(route => route.Name) : fragment.Endpoints.Concat(fragment.UnlistedAt);
        List<string> owed = [], unlisted = [];
        foreach (var sealedFor in names)
        {
            var route = routes.FirstOrDefault(one => one.Name == sealedFor || one.Inherits(sealedFor, tenant));
            var (name, rule) = (route?.Name ?? sealedFor, route?.GetRule(tenant) ?? TenantRule.Send);
            if (rule != TenantRule.Skip && !owed.Contains(name)) owed.Add(name);
            if (rule != TenantRule.Send && !unlisted.Contains(name)) unlisted.Add(name);
        }

        if (owed.Count == 0 || hasUnrouted) (owed, unlisted) = ([LaneKey.Unrouted], []);
        return (owed, unlisted);
    }

    /// <summary>Finds endpoints for a backlog that has none, or whose endpoint was replaced.</summary>
    /// <returns>Null if the backlog stays in its lane.</returns>
    public static BacklogAction.Move? PlanMove(LaneKey lane, IReadOnlyList<EndpointRoute> routes, bool isInFleet)
    {
        if (routes.Count == 0 || routes.Any(route => route.Name == lane.Endpoint)) return null;
        if (lane.Endpoint != LaneKey.Unrouted && !(lane.IsUnassigned && isInFleet))
        {
            return routes.FirstOrDefault(route => route.Inherits(lane.Endpoint, lane.Tenant)) is { } successor
                ? PlanSuccession(lane, successor) : null;
        }

        CopyTarget[] targets = [.. routes.Select(route => route.GetTarget(lane.Tenant))];
        if (Array.Exists(targets, target => !target.IsSkipped)) return new(lane, targets);
        return lane.Endpoint == LaneKey.Unrouted ? null : new(lane, [new CopyTarget(LaneKey.Unrouted)]);
    }

    public static BacklogAction.Move PlanSuccession(LaneKey lane, EndpointRoute successor) =>
        new(lane, [new CopyTarget(successor.Name) { FormerNames = successor.Predecessors }], IsSuccession: true);

    /// <returns>Null if the copies already follow their endpoint's rule for the tenant.</returns>
    public static BacklogAction.Revise? PlanRevision(UnlistedCopies copies, IReadOnlyList<EndpointRoute> routes)
    {
        if (routes.FirstOrDefault(one => one.Name == copies.Lane.Endpoint) is not { } route) return null;
        var rule = route.GetTarget(copies.Lane.Tenant);
        var changesLane = rule.IsSkipped ? copies.HasHeld : copies.HasSkipped;
        return !changesLane && rule.IsUnlisted ? null : new(copies.Lane, rule, changesLane);
    }
}
