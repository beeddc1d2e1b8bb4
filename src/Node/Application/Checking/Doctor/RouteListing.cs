using Weir.Node.Operate.Configuration;
using Weir.Routing.Delivery.Destinations;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Checking.Doctor;

/// <summary>Says which data each endpoint gets, for the destinations of a configuration that have routes.</summary>
internal static class RouteListing
{
    /// <returns>One sentence for each endpoint.</returns>
    public static List<string> Describe(ReadConfiguration configuration) =>
        [.. (configuration.Plans ?? []).SelectMany(Describe)];

    private static IEnumerable<string> Describe(ComponentPlan plan)
    {
        if (plan.Name is not ("loki.write" or "prometheus.remote_write")) return [];

        IReadOnlyList<IEndpointOptions> endpoints = plan.Preview() switch
        {
            WriteOptions write => write.Endpoints,
            RemoteWriteOptions write => write.Endpoints,
            _ => [],
        };
        if (endpoints.All(endpoint => endpoint.Match is null)) return [];

        return endpoints.Select((endpoint, index) =>
        {
            var name = DisplayUrl.ShowEndpoint(EndpointName.Find(endpoint) ?? $"number {index + 1}");
            var data = endpoint.Match ?? (endpoint.Unmatched ? "what no match selects" : "everything");
            return $"{plan.Id} sends {data} to the endpoint {name}.";
        });
    }
}
