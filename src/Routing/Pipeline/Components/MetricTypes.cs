using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Components;

/// <summary>Options that define metrics under names which other components may use too.</summary>
internal interface IDefinesMetrics
{
    IEnumerable<(string Name, MetricKind Kind)> ListMetrics();
}

/// <summary>Checks that the components of a configuration agree on the type of each metric. The running components
/// cannot tell, because a reload changes them one after the other.</summary>
internal static class MetricTypes
{
    public static IEnumerable<LoadError> FindConflicts(
        IEnumerable<GraphNode> made, IEnumerable<(GraphNode Node, object Options)> kept)
    {
        var first = new Dictionary<string, (string Id, MetricKind Kind)>(StringComparer.Ordinal);
        foreach (var (node, options) in kept.Concat(made.Select(node => (node, node.Options!))))
        {
            foreach (var (name, kind) in (options as IDefinesMetrics)?.ListMetrics().Distinct() ?? [])
            {
                if (first.TryAdd(name, (node.Id, kind))) continue;
                var other = first[name];
                if (other.Kind == kind || other.Id == node.Id) continue;
                yield return new LoadError(
                    $"stage.metrics: the metric {name} is already a {MetricText.NameOf(other.Kind)} of {other.Id}; "
                    + "choose another name or prefix", node.Id);
            }
        }
    }
}
