namespace Weir.Routing.Configuration.Loading;

/// <summary>Classifies components by the name of their block.</summary>
internal static class ComponentKinds
{
    /// <summary>Whether the component brings lines, samples or telemetry into the graph.</summary>
    public static bool IsSource(string name) => name.StartsWith("loki.source.", StringComparison.Ordinal)
        || name.StartsWith("prometheus.operator.", StringComparison.Ordinal)
        || name is "prometheus.scrape" or "prometheus.receive_http" or "otelcol.receiver.otlp";

    /// <summary>Whether the component reads logs that stay where they are until its position passes them. Unlike a
    /// listener or a scrape, it can wait without losing data.</summary>
    public static bool HasPosition(string name) => name is "loki.source.file" or "otelcol.receiver.filelog"
        or "loki.source.journal" or "loki.source.docker" or "loki.source.kubernetes" or "loki.source.podlogs"
        or "loki.source.kubernetes_events" or "loki.source.kafka" or "loki.source.azure_event_hubs";

    /// <summary>Whether the component exports targets that it has found or relabelled.</summary>
    public static bool IsDiscovery(string name) =>
        name == "local.file_match" || name.StartsWith("discovery.", StringComparison.Ordinal);

    /// <summary>Whether the component takes data from outside the node. Unlike <see cref="IsSource"/>, this includes
    /// all receivers of OpenTelemetry and Faro, also those that Weir lacks.</summary>
    public static bool IsInput(string name)
    {
        // These two receivers take data from other components of this node, not from outside.
        if (name is "otelcol.receiver.loki" or "otelcol.receiver.prometheus") return false;
        return IsSource(name) || name == "faro.receiver"
            || name.StartsWith("otelcol.receiver.", StringComparison.Ordinal);
    }
}
