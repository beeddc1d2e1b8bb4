using Weir.Node.Deliver.Store;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Protocol.Cluster;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Watch.Alerting.Evaluation;

/// <summary>Translates a node's destination and tenant into those that the endpoint sees.</summary>
/// <param name="defaultTenants">The evaluator's <c>loki.write</c> components, each with its endpoint's tenant.</param>
internal sealed class LogDestinations(IReadOnlyDictionary<string, string> defaultTenants)
{
    private readonly string _first = defaultTenants.Keys.Min(StringComparer.Ordinal) ?? "";

    /// <summary>The tenant that all destinations give to lines without one; "" if the destinations differ.</summary>
    public string DefaultTenant { get; } = defaultTenants.Values.Distinct().ToList() is [var only] ? only : "";

    /// <param name="configured">The destination that a rule names; "" selects the first, which is usually the only
    /// one.</param>
    public string Choose(string configured) => configured.Length > 0 ? configured : _first;

    /// <summary>Returns the writers' name for a node's destination, because a host's component can have a different
    /// label.</summary>
    public static string Resolve(NodeState node, string destination) =>
        node.Destinations.FirstOrDefault(one => one.Id == destination && one.PushedTo.Length > 0)?.PushedTo
        ?? destination;

    /// <returns>Never empty: like Loki, it calls a missing tenant <c>fake</c>.</returns>
    public string ResolveTenant(string destination, string tenant) => tenant.Length > 0 ? tenant
        : defaultTenants.GetValueOrDefault(destination) is { Length: > 0 } own ? own : StoreRoutes.DefaultTenant;

    /// <returns>The tenants that a node is limited to, or else those of its lanes.</returns>
    public IEnumerable<string> ListTenants(NodeState node) => node.GrantedTenants.Count > 0 ? node.GrantedTenants :
        from lane in node.Lanes
        let destination = Resolve(node, lane.Destination)
        where defaultTenants.ContainsKey(destination)
        select ResolveTenant(destination, lane.Tenant);

    public Fault? Check(AlertRule rule)
    {
        var named = rule.Expression.Scope.Destination;
        var isClear = named.Length > 0 ? defaultTenants.ContainsKey(named) : defaultTenants.Count == 1;
        if (isClear || rule.Expression.Counters.Count == 0) return null;
        var fault = AlertFaults.DestinationUnclear.Create(rule.Name)
            .With("known", string.Join(", ", defaultTenants.Keys));
        return named.Length > 0 ? fault.With("unknown", named)
            : fault.With("chosen", _first).With("none", _first.Length == 0);
    }
}
