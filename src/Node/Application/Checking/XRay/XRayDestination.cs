using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Builders;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking.XRay;

/// <summary>A destination with routes, and the endpoints to which it sends a traced line.</summary>
/// <param name="Endpoints">Their names. In a fleet, a description of their routes instead.</param>
internal sealed record XRayDestination(string Destination, IReadOnlyList<string> Endpoints)
{
    /// <param name="destination">A component that the traced pipeline forwards to.</param>
    /// <param name="entries">The entries after the last stage.</param>
    /// <param name="writers">The writers' endpoints for the component; empty outside a fleet.</param>
    /// <returns>Null unless the component is a <c>loki.write</c> with routes, and gets an entry.</returns>
    public static XRayDestination? Find(
        ComponentState destination, IEnumerable<XRayEntry> entries, IReadOnlyList<EndpointRoute> writers)
    {
        if (destination.Options is not WriteOptions options) return null;

        var routes = writers.Count > 0 ? writers[0].Routes : EndpointRoutes.Create(options.Endpoints);
        var external = options.ExternalLabels.Select(pair => new Label(pair.Key, pair.Value)).ToList();
        var sets = new LabelSets();
        var endpoints = new List<string>();
        foreach (var entry in entries)
        {
            var labels = FinalLabels.Of(sets.Of(entry.Labels), external, TenantChoice.None, sets).Visible;
            var choice = routes.Choose(labels);
            if (choice is null) return null;

            endpoints.AddRange(
                writers.Count > 0 ? choice.DescribeRules() : choice.Endpoints.Select(DisplayUrl.ShowEndpoint));
        }

        return endpoints.Count == 0 ? null : new XRayDestination(destination.Id, [.. endpoints.Distinct()]);
    }
}
