using Weir.Routing.Cluster.Membership;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Compatibility;

namespace Weir.Routing.Cluster.Writers;

/// <summary>Answers the questions that a writer's destinations have about routes in the whole fleet.</summary>
internal sealed class RouteReadiness(Members members, KnownWriters writers, HostInventory hosts, Decisions decisions)
{
    /// <inheritdoc cref="IClusterWriters.ListNodesWithoutRoutes"/>
    public IReadOnlyList<string> ListNodesWithoutRoutes()
    {
        var known = writers.All.FindAll(writer => !writer.IsForgotten);
        if (known.SelectMany(writer => writer.Endpoints).Any(endpoint => endpoint.Route is not null)) return [];

        var nodes = known.Where(writer => writer.Id != writers.Self.Id)
            .Select(writer => (writer.Id, writer.Name, writer.Version))
            .Concat(hosts.Current.Select(host =>
                (host.Id, host.Name, Version: decisions.Find($"host/{host.Id}")?.Enrolled?.Version ?? "")));
        return
        [
            .. nodes.Where(node => PreviousRelease.LacksRoutes(FindReported(node.Id) ?? node.Version))
                .Select(node => node.Name).Distinct().Order(StringComparer.Ordinal),
        ];
    }

    /// <inheritdoc cref="IClusterWriters.FindBacklog"/>
    public bool? FindBacklog(string destination, string endpoint) => members.All.Where(member => member.IsLive)
        .SelectMany(member => member.State.Lanes)
        .Where(lane => lane.Endpoint == endpoint && (lane.Destination == destination || lane.PushedTo == destination))
        .Max(lane => (bool?)(lane.BacklogFragments > 0));

    private string? FindReported(string id)
    {
        var version = members.Find(id)?.State.Version;
        return string.IsNullOrEmpty(version) ? null : version;
    }
}
