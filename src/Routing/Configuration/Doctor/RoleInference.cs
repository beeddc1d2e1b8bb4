namespace Weir.Routing.Configuration.Doctor;

/// <summary>Recognises the usual configuration files of hosts and writers. Any other file counts as standalone.
/// </summary>
internal static class RoleInference
{
    public static FleetRole Infer(ConfigurationView configuration)
    {
        var destinations = configuration.Components.Where(IsDestination).ToList();
        if (destinations.Count > 0 && destinations.TrueForAll(IsOnlyNamed)) return FleetRole.Host;

        // If the file has a source or pipeline that could feed an unused destination, the link was probably forgotten.
        var unused = destinations.FindAll(one => one is { FedBy.Count: 0, UsedBy.Count: 0, IsMentioned: false });
        var families = configuration.Components.Except(destinations).Where(Forwards).Select(GetFamily).ToHashSet();
        return unused.Count > 0 && !unused.Exists(one => families.Contains(GetFamily(one)))
            ? FleetRole.Writer : FleetRole.None;
    }

    private static bool IsDestination(ComponentView component) =>
        component.IsDestination || component.Name is "otelcol.exporter.otlp" or "otelcol.exporter.otlphttp";

    /// <summary>Whether a destination has no endpoint. Its other settings, such as <c>external_labels</c>, apply where
    /// data is collected.</summary>
    private static bool IsOnlyNamed(ComponentView destination) =>
        !destination.Body.Blocks.Any(block => block.Name is "endpoint" or "client");

    private static bool Forwards(ComponentView component) =>
        component.Body.Gives("forward_to") || component.Body.Blocks.Any(block => block.Name == "output");

    /// <returns>The first part of the component's name, such as loki, prometheus or otelcol.</returns>
    private static string GetFamily(ComponentView component) => component.Name.Split('.')[0];
}
