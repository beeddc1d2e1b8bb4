using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>What a spool knows of an endpoint: from the node's configuration, or from the writers of its
/// fleet.</summary>
/// <param name="Name">As in the keys of its lanes.</param>
/// <param name="Rules">By tenant.</param>
internal sealed record EndpointRoute(string Name, Func<string, TenantRule> Rules, BacklogLimit Limit)
{
    /// <summary>Endpoints whose backlog it inherits.</summary>
    public IReadOnlyList<string> Predecessors { get; init; } = [];

    /// <summary>Whether an operator has moved the backlog of an endpoint and tenant here.</summary>
    public Func<string, string, bool>? IsMovedHere { get; init; }

    /// <summary>Whether the endpoint has an entry for a tenant.</summary>
    public Func<string, bool> HasEntry { get; init; } = _ => false;

    /// <summary>Whether an endpoint of the writers gives this tenant to data without one.</summary>
    public Func<string, bool> IsDefaultTenant { get; init; } = _ => false;

    /// <summary>Set for the endpoints of writers only.</summary>
    public bool HasTenantEntries { get; init; }

    /// <summary>An id that no entry can have goes to its lane, which makes dead letters of it.</summary>
    public TenantRule GetRule(string tenant) => TenantChoice.IsSendable(tenant) ? Rules(tenant) : TenantRule.Send;

    public bool Inherits(string endpoint, string tenant) =>
        Predecessors.Contains(endpoint) || IsMovedHere?.Invoke(endpoint, tenant) == true;

    /// <summary>Describes the copy that it gets of a tenant's new fragments.</summary>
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
                HasEntry = settings.GetTenants(one.Name).Listed.Contains,
                Predecessors = [.. settings.Successors.Where(old => old.Value == one.Name).Select(old => old.Key)],
            }),
    ];
}
