using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;
using Weir.Routing.Expressions.LogQl;

namespace Weir.Routing.Cluster.Calls;

/// <summary>Converts routes to and from the fleet directory, and decides which routes a host follows while the writers
/// disagree. Pure.</summary>
/// <seealso href="docs/formats/fleet-protocol.md"/>
internal static class FleetRoutes
{
    /// <returns>Null if the rule selects every stream.</returns>
    public static EndpointSelector? ToMessage(RouteRule rule) =>
        rule.IsSelective ? new EndpointSelector { Match = rule.Match ?? "", IsUnmatched = rule.IsUnmatched } : null;

    /// <summary>Whether the entry's route can exclude a stream.</summary>
    public static bool IsSelective(DirectoryEntry entry) => ToRule(entry.Route).IsSelective;

    /// <param name="entries">All endpoints of one destination.</param>
    /// <returns>No endpoints if this node cannot parse a selector. Its data then waits in the spool.</returns>
    public static EndpointRoute[] CreateRoutes(IReadOnlyList<DirectoryEntry> entries)
    {
        try
        {
            var routes = RouteSet.Create(entries.Select(entry => (entry.Name, ToRule(entry.Route))));
            return
            [
                .. entries.Select(entry => EndpointPolicies.CreateRoute(entry) with
                {
                    Routes = routes, IsRouteKnown = entry.Route is not null,
                }),
            ];
        }
        catch (LogQlException)
        {
            return [];
        }
    }

    /// <summary>Chooses the routes for the endpoints that a writer has listed. An endpoint keeps the route that the
    /// host knows while the writers disagree about it. If that would leave streams without an endpoint, all endpoints
    /// of the destination keep theirs.</summary>
    /// <param name="known">The entries that the host follows now.</param>
    /// <returns>The entries of <paramref name="told"/>, with the routes to follow.</returns>
    public static List<DirectoryEntry> Merge(IReadOnlyList<DirectoryEntry> known, IReadOnlyList<DirectoryEntry> told)
    {
        var kept = known.Where(entry => entry.Route is not null).ToLookup(entry => entry.Name, entry => entry.Route);
        var routes = new Dictionary<string, EndpointSelector?>();
        foreach (var destination in told.GroupBy(entry => entry.Destination))
        {
            var agreed = destination.Select(entry => entry.IsRouteDisputed || entry.Route is null
                ? Keep(entry) : entry.Route);
            IEnumerable<EndpointSelector?>[] candidates = [agreed, destination.Select(Keep)];
            var chosen = Array.Find(candidates, CoversAllStreams) ?? destination.Select(entry => entry.Route);
            foreach (var (entry, route) in destination.Zip(chosen)) routes[entry.Name] = route;
        }

        return
        [
            .. told.Select(entry => new DirectoryEntry(entry) { Route = routes[entry.Name], IsRouteDisputed = false }),
        ];

        EndpointSelector? Keep(DirectoryEntry entry) => kept[entry.Name].FirstOrDefault() ?? entry.Route;
    }

    private static bool CoversAllStreams(IEnumerable<EndpointSelector?> routes) =>
        routes.Any(route => ToRule(route).Match is null);

    private static RouteRule ToRule(EndpointSelector? route) =>
        route is null ? default : new RouteRule(route.Match.Length > 0 ? route.Match : null, route.IsUnmatched);
}
