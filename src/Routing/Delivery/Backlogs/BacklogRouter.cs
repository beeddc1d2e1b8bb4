using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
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

    /// <summary>Moves each entry of a lane's backlog to those of the targets that its route includes.</summary>
    /// <param name="RestTo">The endpoint whose lane keeps the entries that no target takes.</param>
    public sealed record Divide(LaneKey Lane, CopyTarget[] Targets, RouteSet Routes, string RestTo) : BacklogAction(
    [
        Lane, Lane with { Endpoint = RestTo }, .. Targets.Select(target => Lane with { Endpoint = target.Endpoint }),
    ])
    {
        /// <summary>True if there is one target, which replaces the lane's endpoint.</summary>
        public bool IsSuccession { get; init; }

        /// <summary>True if the lane's own endpoint is a target, and only entries that its route excludes
        /// move.</summary>
        public bool IsCheck { get; init; }
    }

    /// <summary>Applies an endpoint's current rule to the fragments of a tenant that it had no entry for.</summary>
    public sealed record Revise(LaneKey Lane, CopyTarget Rule, bool ChangesLane)
        : BacklogAction(ChangesLane ? [Lane, Lane with { Endpoint = LaneKey.Unrouted }] : []);
}

/// <summary>Decides which lanes fragments belong to, given the routes of their destination. It has no state and does
/// no I/O.</summary>
/// <seealso href="docs/decisions/0066-backlogs.md"/>
internal static class BacklogRouter
{
    /// <summary>Sets the endpoints of a new fragment. If older fragments have no endpoint yet, the new one is
    /// queued behind them.</summary>
    /// <param name="hasUnassigned">Older fragments wait for the fleet to announce its endpoints.</param>
    /// <param name="hasUnrouted">Older fragments wait because every endpoint skipped the tenant.</param>
    public static void Assign(
        Fragment fragment, IReadOnlyList<EndpointRoute> routes, bool hasUnassigned, bool hasUnrouted)
    {
        if (routes.Count == 0) return;

        var current = routes[0].Routes;
        if (hasUnassigned && (fragment.Endpoints is [LaneKey.Writers] || fragment.RoutedBy.Length > 0))
        {
            Unassign(fragment, LaneKey.Writers);
            return;
        }

        // The routes can change between a builder's choice and the commit, and between two attempts to commit.
        var isOutdated = fragment.RoutedBy != current.Text && !fragment.KeepsEndpoints;
        if (isOutdated || fragment.Slices is not null) Unassign(fragment, LaneKey.Unrouted);

        if (current.IsEmpty) ApplyTenantRules(fragment, routes, hasUnrouted);
        else if (HasNoEndpoint(fragment)) Divide(fragment, routes);
        else ApplyTenantRules(fragment, routes, hasUnrouted: false); // the unrouted streams have other endpoints
    }

    /// <summary>Finds endpoints for a backlog that has none, or whose endpoint was replaced.</summary>
    /// <returns>Null if the backlog stays in its lane.</returns>
    public static BacklogAction? PlanMove(LaneKey lane, IReadOnlyList<EndpointRoute> routes, bool isInFleet)
    {
        if (routes.Count == 0 || routes.Any(route => route.Name == lane.Endpoint)) return null;
        if (lane.Endpoint != LaneKey.Unrouted && !(lane.IsUnassigned && isInFleet))
        {
            return routes.FirstOrDefault(route => route.Inherits(lane.Endpoint, lane.Tenant)) is { } successor
                ? PlanSuccession(lane, successor) : null;
        }

        CopyTarget[] targets = [.. routes.Select(route => route.GetTarget(lane.Tenant))];
        if (Array.TrueForAll(targets, target => target.IsSkipped))
        {
            return lane.Endpoint == LaneKey.Unrouted
                ? null : new BacklogAction.Move(lane, [new CopyTarget(LaneKey.Unrouted)]);
        }

        return routes[0].Routes.IsEmpty
            ? new BacklogAction.Move(lane, targets)
            : new BacklogAction.Divide(lane, targets, routes[0].Routes, LaneKey.Unrouted);
    }

    /// <summary>Gives a backlog to another endpoint. The entries that its route excludes stay in their lane.</summary>
    public static BacklogAction PlanSuccession(LaneKey lane, EndpointRoute successor)
    {
        CopyTarget[] target = [new CopyTarget(successor.Name) { FormerNames = successor.Predecessors }];
        return successor.IsSelective
            ? new BacklogAction.Divide(lane, target, successor.Routes, lane.Endpoint) { IsSuccession = true }
            : new BacklogAction.Move(lane, target, IsSuccession: true);
    }

    /// <summary>Checks a backlog that was stored without knowing its endpoint's route. The entries that the route
    /// excludes go to their own endpoints, unless those already have them.</summary>
    /// <returns>Null if the endpoint gets every stream.</returns>
    public static BacklogAction.Divide? PlanCheck(LaneKey lane, IReadOnlyList<EndpointRoute> routes)
    {
        var own = routes.FirstOrDefault(route => route.Name == lane.Endpoint);
        if (own is not { IsSelective: true }) return null;

        var others = routes.Where(route => route != own).Select(route => route.GetTarget(lane.Tenant));
        return new(lane, [new CopyTarget(own.Name), .. others], own.Routes, LaneKey.Unrouted) { IsCheck = true };
    }

    /// <returns>Null if the copies already follow their endpoint's rule for the tenant.</returns>
    public static BacklogAction.Revise? PlanRevision(UnlistedCopies copies, IReadOnlyList<EndpointRoute> routes)
    {
        if (routes.FirstOrDefault(one => one.Name == copies.Lane.Endpoint) is not { } route) return null;
        var rule = route.GetTarget(copies.Lane.Tenant);
        var changesLane = rule.IsSkipped ? copies.HasHeld : copies.HasSkipped;
        return !changesLane && rule.IsUnlisted ? null : new(copies.Lane, rule, changesLane);
    }

    private static bool HasNoEndpoint(Fragment fragment) =>
        fragment.Endpoints is [LaneKey.Writers or LaneKey.Unrouted];

    private static void Unassign(Fragment fragment, string placeholder)
    {
        fragment.Endpoints = [placeholder];
        fragment.UnlistedAt = [];
        fragment.Slices = null;
        fragment.RoutedBy = "";
    }

    private static void ApplyTenantRules(Fragment fragment, IReadOnlyList<EndpointRoute> routes, bool hasUnrouted)
    {
        var tenant = fragment.Key.Tenant;
        var names = HasNoEndpoint(fragment)
            ? routes.Select(route => route.Name) : fragment.Endpoints.Concat(fragment.UnlistedAt);
        List<string> owed = [], unlisted = [];
        foreach (var sealedFor in names)
        {
            var route = routes.FirstOrDefault(
                one => one.Name == sealedFor || (one.Inherits(sealedFor, tenant) && !one.IsSelective));
            var (name, rule) = (route?.Name ?? sealedFor, route?.GetRule(tenant) ?? TenantRule.Send);
            if (rule != TenantRule.Skip && !owed.Contains(name)) owed.Add(name);
            if (rule != TenantRule.Send && !unlisted.Contains(name)) unlisted.Add(name);
        }

        if (owed.Count == 0 || hasUnrouted) (owed, unlisted) = ([LaneKey.Unrouted], []);
        fragment.Endpoints = owed;
        fragment.UnlistedAt = unlisted;
    }

    /// <summary>Gives each endpoint the slice of a fragment that its route selects.</summary>
    private static void Divide(Fragment fragment, IReadOnlyList<EndpointRoute> routes)
    {
        Unassign(fragment, LaneKey.Unrouted);
        if (fragment.IsSurplus) return; // it becomes a dead letter, which is divided when it is resent

        var entries = new FragmentSlices(routes[0].Routes);
        entries.Read(fragment);
        var slices = new Dictionary<string, EntrySlice>();
        List<string> owed = [], unlisted = [];
        var rest = fragment.Whole;
        foreach (var route in routes)
        {
            var slice = entries.Select(choice => choice.Contains(route.Name));
            if (slice.IsEmpty) continue;

            if (!slice.IsWhole) slices[route.Name] = slice;
            var rule = route.GetRule(fragment.Key.Tenant);
            if (rule != TenantRule.Send) unlisted.Add(route.Name);
            if (rule == TenantRule.Skip) continue;

            owed.Add(route.Name);
            rest = rest.Except(slice);
        }

        if (owed.Count == 0) return;
        if (!rest.IsEmpty)
        {
            owed.Add(LaneKey.Unrouted);
            slices[LaneKey.Unrouted] = rest;
        }

        fragment.Endpoints = owed;
        fragment.UnlistedAt = unlisted;
        fragment.Slices = slices.Count > 0 ? slices : null;
        fragment.RoutedBy = routes[0].Routes.Text;
    }
}
