using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>Selects which of its destination's samples an endpoint gets. Endpoints with equal views share
/// fragments.</summary>
/// <param name="Rules">The relabeling rules, which are applied after the external labels.</param>
/// <param name="MetadataInterval">How often the endpoint gets metric types and help texts; null if it never
/// does.</param>
public sealed record SampleView(
    RelabelRules Rules, bool HasExemplars, bool HasHistograms, TimeSpan? MetadataInterval)
{
    public static readonly SampleView Whole = new(
        RelabelRules.Empty, HasExemplars: true, HasHistograms: true, TimeSpan.FromMinutes(1));
}
