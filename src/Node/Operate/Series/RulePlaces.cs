using Weir.Node.Operate.Monitoring;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Operate.Series;

/// <summary>Finds the place in a node's configuration for a drop rule. There the rule must see all series of a
/// destination under their final names, and no other series.</summary>
internal static class RulePlaces
{
    private const string Label = "drop_metrics";

    public static IEnumerable<RulePlace> Find(IReadOnlyList<ComponentState> components, bool isStandalone)
    {
        var edges = ComponentEdges.List(components).ToList();
        foreach (var destination in components)
        {
            if (destination.Options is not RemoteWriteOptions options) continue;
            var senders = components
                .Where(one => edges.Exists(edge => edge.From == one.Id && edge.To == destination.Id)).ToList();
            var place = new RulePlace
            {
                Destination = destination.Id,
                Senders = { senders.Select(one => one.Id) },
                FreeLabel = FindFreeLabel(components),
                IsDropping = destination.Component is RemoteWriteComponent { IsDroppingSeries: true },
            };
            // Put the rule in the endpoint blocks on a standalone node. Do the same if an endpoint already has
            // write_relabel_config rules, which may rename metrics. Otherwise put it before the destination: a host in
            // a fleet needs no endpoint blocks, and a writer's write_relabel_config does not apply to the samples of
            // hosts.
            var hasRules = options.Endpoints.Any(endpoint => endpoint.WriteRelabelRules.Count > 0);
            if (hasRules || (isStandalone && options.Endpoints.Count > 0)) place.Kind = RulePlace.Types.Kind.Endpoints;
            else if (senders.Count > 0 && senders.TrueForAll(IsOwnRelabel)) place.Kind = RulePlace.Types.Kind.Senders;
            yield return place;
        }
    }

    private static bool IsOwnRelabel(ComponentState sender) =>
        sender.Options is PrometheusRelabelOptions { ForwardTo.Count: 1 };

    private static string FindFreeLabel(IReadOnlyList<ComponentState> components)
    {
        var label = Label;
        for (var number = 2; IsUsed(label); number++) label = $"{Label}_{number}";
        return label;

        bool IsUsed(string wanted) =>
            components.Any(one => one.Id.EndsWith($"prometheus.relabel.{wanted}", StringComparison.Ordinal));
    }
}
