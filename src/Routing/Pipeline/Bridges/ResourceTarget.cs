using Weir.Routing.Pipeline.Ottl;

namespace Weir.Routing.Pipeline.Bridges;

/// <summary>Derives the Prometheus labels <c>job</c> and <c>instance</c> from an OpenTelemetry resource.</summary>
internal static class ResourceTarget
{
    /// <returns>The labels. A label is left out if the resource lacks its attribute.</returns>
    public static Dictionary<string, string> LabelsOf(Dictionary<string, object?> attributes)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal);
        if (attributes.TryGetValue("service.name", out var service))
        {
            var space = attributes.TryGetValue("service.namespace", out var named) ? $"{OttlText.Of(named)}/" : "";
            labels["job"] = space + OttlText.Of(service);
        }

        if (attributes.TryGetValue("service.instance.id", out var instance)) labels["instance"] = OttlText.Of(instance);
        return labels;
    }
}
