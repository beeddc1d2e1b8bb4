using Weir.Routing.Delivery.Lanes;
using Weir.Routing.Delivery.Routes;

namespace Weir.Routing.Delivery.Builders;

/// <summary>Endpoints of a destination whose samples are relabeled and encoded in the same way.</summary>
/// <param name="Endpoint">The name of the only endpoint in the view; empty for all endpoints.</param>
internal readonly record struct EndpointView(string Endpoint, SampleView View)
{
    /// <summary>Whether the view has the series that also go to an earlier endpoint. The ledger counts their samples
    /// as copies.</summary>
    public bool IsCopy { get; init; }

    public static bool AreDifferent(DestinationSettings settings) =>
        settings.Endpoints.Any(endpoint => endpoint.View != settings.Endpoints[0].View);

    /// <summary>Lists the views of a destination, with the copies last. There is one for all endpoints if they treat
    /// samples alike. Otherwise each endpoint has its own, or two if routes decide which series are copies.</summary>
    public static List<EndpointView> List(DestinationSettings settings)
    {
        var endpoints = settings.Endpoints;
        if (!AreDifferent(settings)) return [new("", endpoints.Count > 0 ? endpoints[0].View : SampleView.Whole)];

        var views = endpoints.Select(endpoint => new EndpointView(endpoint.Name, endpoint.View)).ToList();
        var originals = settings.Routes.IsEmpty ? views.Take(1) : views;
        return [.. originals, .. views.Skip(1).Select(view => view with { IsCopy = true })];
    }

    /// <param name="choice">The endpoints of a series; null for all.</param>
    public bool Includes(EndpointChoice? choice) => choice is null || Endpoint.Length == 0
        || (choice.Contains(Endpoint) && IsCopy == (choice.Endpoints[0] != Endpoint));
}
