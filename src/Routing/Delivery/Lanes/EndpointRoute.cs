using Weir.Routing.Delivery.Routes;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The routing rules and backlog limit of an endpoint, from the node's configuration or from the writers of
/// its fleet.</summary>
/// <param name="Name">The endpoint's name in the keys of its lanes.</param>
/// <param name="Rules">Returns the rule for a tenant.</param>
internal sealed record EndpointRoute(string Name, Func<string, TenantRule> Rules, BacklogLimit Limit)
{
    /// <summary>The endpoints whose backlog this endpoint inherits.</summary>
    public IReadOnlyList<string> Predecessors { get; init; } = [];

    /// <summary>Whether an operator has moved the backlog of an endpoint and tenant here.</summary>
    public Func<string, string, bool>? IsMovedHere { get; init; }

    /// <summary>Whether the endpoint has an entry for a tenant.</summary>
    public Func<string, bool> HasEntry { get; init; } = _ => false;

    /// <summary>Whether an endpoint of the writers gives this tenant to data without one.</summary>
    public Func<string, bool> IsDefaultTenant { get; init; } = _ => false;

    /// <summary>The routes of all endpoints of the destination.</summary>
    public RouteSet Routes { get; init; } = RouteSet.None;

    /// <summary>False until a writer has told this host whether the endpoint has a route.</summary>
    public bool IsRouteKnown { get; init; } = true;

    /// <summary>Whether the endpoint's route can exclude a stream.</summary>
    public bool IsSelective => Routes.GetRule(Name).IsSelective;

    /// <summary>Returns the rule for a tenant. An invalid tenant id gets <see cref="TenantRule.Send"/>, so that its
    /// lane turns its data into dead letters.</summary>
    public TenantRule GetRule(string tenant) => TenantChoice.IsSendable(tenant) ? Rules(tenant) : TenantRule.Send;

    public bool Inherits(string endpoint, string tenant) =>
        Predecessors.Contains(endpoint) || IsMovedHere?.Invoke(endpoint, tenant) == true;

    /// <summary>Describes this endpoint's copy of a tenant's new fragments.</summary>
    public CopyTarget GetTarget(string tenant) => new(Name)
    {
        FormerNames = Predecessors,
        IsUnlisted = GetRule(tenant) != TenantRule.Send,
        IsSkipped = GetRule(tenant) == TenantRule.Skip,
    };

    public static EndpointRoute[] CreateAll(DestinationSettings settings) =>
    [
        .. settings.Endpoints.Select(one =>
            new EndpointRoute(one.Name, settings.GetTenants(one.Name).GetRule, one.Backlog)
            {
                Routes = settings.Routes,
                HasEntry = settings.GetTenants(one.Name).Listed.Contains,
                Predecessors = [.. settings.Successors.Where(old => old.Value == one.Name).Select(old => old.Key)],
            }),
    ];
}
