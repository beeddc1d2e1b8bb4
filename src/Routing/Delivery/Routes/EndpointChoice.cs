namespace Weir.Routing.Delivery.Routes;

/// <summary>The endpoints that get a stream. A <see cref="RouteSet"/> has one instance for each combination, so
/// choices are compared by reference.</summary>
/// <param name="endpoints">The endpoints' names. Empty only while the writers of a fleet disagree.</param>
internal sealed class EndpointChoice(RouteSet routes, string[] endpoints)
{
    public RouteSet Routes => routes;

    public IReadOnlyList<string> Endpoints => endpoints;

    public bool Contains(string endpoint) => Array.IndexOf(endpoints, endpoint) >= 0;

    /// <summary>Describes the endpoints by their routes, for a host, which does not know their names.</summary>
    public IEnumerable<string> DescribeRules() => endpoints.Select(routes.GetRule).Select(rule => rule.IsSelective
        ? $"the route {rule}" : "an endpoint without a route").Distinct();
}
