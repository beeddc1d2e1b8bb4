using Weir.Routing.Foundation.Faults;

namespace Weir.Routing.Cluster.Overview;

/// <summary>Shows the outage of an endpoint as one problem that lists its tenants, instead of one for each lane. Alerts
/// and silences still know each lane.</summary>
internal static class Outages
{
    private const int NamedMax = 10;
    private const int ListedMax = 1000;

    public static IEnumerable<Problem> Merge(IEnumerable<Problem> problems) =>
        problems.Index().GroupBy(one => GetKey(one.Item, one.Index), one => one.Item)
            .SelectMany(IEnumerable<Problem> (alike) =>
                alike.DistinctBy(problem => problem.Lane?.Tenant).Count() > 1 ? [MergeLanes([.. alike])] : alike);

    /// <summary>Lanes are merged only if their texts are equal, so that no cause or remedy is hidden. A remedy that
    /// names its lane differs from all others.</summary>
    private static object GetKey(Problem problem, int index) =>
        problem.Lane is { } lane && problem.Code != LaneFaults.Behind.Code
            ? (problem.Code, lane.Destination, lane.Endpoint.Split('#')[0], problem.Cause, problem.Remedy) : index;

    /// <param name="alike">Worst first.</param>
    private static Problem MergeLanes(List<Problem> alike)
    {
        var lane = alike[0].Lane!;
        var tenants = alike.Select(problem => problem.Lane!.Tenant).Distinct().Order(StringComparer.Ordinal).ToList();
        var names = string.Join(", ", tenants.Take(NamedMax).Select(tenant => tenant.Length > 0 ? tenant : "none"));
        if (tenants.Count > NamedMax) names += $" and {tenants.Count - NamedMax} more";
        var endpoint = $"{LaneProblems.NameEndpoint(lane with { Tenant = "" })} (tenants {names})";
        return alike[0] with
        {
            Subject = $"lane {lane.Destination} → {endpoint}",
            Title = $"delayed delivery to {endpoint}",
            Tenants = [.. tenants.Take(ListedMax)],
            Nodes = [.. alike.SelectMany(problem => problem.Nodes!).Distinct()],
            Since = alike.Min(problem => problem.Since),
        };
    }
}
