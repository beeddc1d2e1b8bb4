using System.Runtime.InteropServices;
using System.Text;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;

namespace Weir.Routing.Delivery.Destinations;

/// <summary>Tells commands which endpoints of this node's configuration get a stream, for a destination of any node of
/// the fleet. It is a snapshot. Not thread-safe.</summary>
internal sealed class RoutedStreams(IEnumerable<(string Id, DestinationSettings Settings)> destinations)
{
    private readonly Dictionary<string, DestinationSettings> _own = destinations
        .Where(destination => destination.Settings.Endpoints.Count > 0).ToDictionary();

    private readonly Dictionary<string, RouteSet> _routes = [];
    private readonly LabelSets _sets = new();
    private readonly List<Label> _labels = [];

    /// <returns>Null if the destination has no routes.</returns>
    public EndpointChoice? Choose(string destination, LabelSet stream) => GetRoutes(destination).Choose(stream);

    /// <param name="stream">The labels as Loki writes them, such as <c>{app="x"}</c>.</param>
    public bool Reaches(string destination, string stream, string endpoint)
    {
        if (!GetRoutes(destination).GetRule(endpoint).IsSelective) return true;

        return LabelText.TryParse(Encoding.UTF8.GetBytes(stream), _labels, out _)
            && Choose(destination, _sets.Of(CollectionsMarshal.AsSpan(_labels)))!.Contains(endpoint);
    }

    private RouteSet GetRoutes(string destination)
    {
        if (_routes.TryGetValue(destination, out var routes)) return routes;

        var matched = DestinationMatch.Find(destination, _own.Keys);
        return _routes[destination] = matched is null ? RouteSet.None : _own[matched].Routes;
    }
}
