using Weir.Protocol.Cluster;

namespace Weir.Routing.Cluster.Paths;

/// <summary>Merges hosts, and tenants of an endpoint, that have the same results.</summary>
internal static class PathGroups
{
    private const int GroupsMax = 200;
    private const int PathsMax = 200;
    private const int NamesMax = 100;
    private const int ShownNamesMax = 3;

    /// <param name="nameWritersAt">Returns the names of the writers at an address.</param>
    /// <returns>The groups of hosts, those with the most failing paths first, and then each writer in order of
    /// name.</returns>
    public static List<PathGroup> Create(IEnumerable<TestedNode> nodes, Func<string, string> nameWritersAt)
    {
        var tested = nodes.Where(node => node.Paths is not null).OrderBy(node => node.Name, StringComparer.Ordinal)
            .ToLookup(node => node.Writer is not null);
        var hosts = tested[false]
            .GroupBy(host => string.Join('\n', host.Paths!.Select(GetKey).Distinct()), (_, same) => same.ToList())
            .OrderByDescending(same => same[0].Paths!.Count(path => path.State != PathState.Working)).Take(GroupsMax);
        return [.. hosts.Select(CreateGroup), .. tested[true].Select(writer => CreateGroup([writer]))];

        PathGroup CreateGroup(List<TestedNode> same) => new(
            same[0].Writer is not null, same.Count, [.. same.Take(NamesMax).Select(node => node.Name)],
            [.. same[0].Paths!.GroupBy(GetKey).Take(PathsMax).Select(paths => CreateView([.. paths], nameWritersAt))]);
    }

    /// <param name="count">The total number of names, if the list is truncated.</param>
    public static string Abbreviate(IReadOnlyList<string> names, int count = 0)
    {
        var more = Math.Max(count, names.Count) - ShownNamesMax;
        return string.Join(", ", names.Take(ShownNamesMax)) + (more > 0 ? $" and {more} more" : "");
    }

    private static string GetKey(PathResult path) => $"{path.Endpoint} {path.Address} {path.State} {path.Cause}";

    private static PathView CreateView(List<PathResult> same, Func<string, string> nameWritersAt)
    {
        var path = same[0];
        // The report lists alert receivers among the endpoints.
        if (path.Kind == PathKind.Receiver)
            return new PathView(PathKind.Endpoint, "alert receiver", path.Endpoint, path.State, path.Cause);
        var tenants = same.Select(tested => tested.Tenant).Where(tenant => tenant.Length > 0).ToList();
        var target = path.Kind == PathKind.Endpoint ? path.Endpoint : nameWritersAt(path.Address);
        if (tenants.Count > 0) target += $" ({Abbreviate(tenants)})";
        return new PathView(path.Kind, target, path.Address, path.State, path.Cause);
    }
}
