namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>What does the work of components that Weir does not have.</summary>
internal static class AlloySubstitutes
{
    private const string Exporter = "prometheus.exporter.";

    /// <summary>The ports that the separate exporters listen on.</summary>
    private static readonly Dictionary<string, int> Ports = new(StringComparer.Ordinal)
    {
        ["apache"] = 9117, ["consul"] = 9107, ["dnsmasq"] = 9153, ["elasticsearch"] = 9114, ["kafka"] = 9308,
        ["memcached"] = 9150, ["mongodb"] = 9216, ["mysql"] = 9104, ["oracledb"] = 9161, ["postgres"] = 9187,
        ["redis"] = 9121, ["snmp"] = 9116, ["squid"] = 9301, ["statsd"] = 9102, ["windows"] = 9182,
    };

    /// <returns>A hint; null for all but a component that Alloy has renamed.</returns>
    public static string? NewNameOf(string component) =>
        component == Exporter + "agent" ? "prometheus.exporter.self is its name now" : null;

    /// <returns>The beginning of a hint; "" where there is nothing to say.</returns>
    public static string Of(string component)
    {
        if (component.StartsWith(Exporter, StringComparison.Ordinal))
        {
            var name = component[Exporter.Length..];
            var port = Ports.TryGetValue(name, out var known) ? $"{known}" : "PORT";
            return $"run the {name} exporter as a program of its own, and scrape it with prometheus.scrape: "
                + $"targets = [{{__address__ = \"localhost:{port}\"}}]; or ";
        }

        if (component.StartsWith("discovery.", StringComparison.Ordinal))
            return "discovery.file and discovery.http take targets that another program lists; or ";
        return component.StartsWith("prometheus.operator.", StringComparison.Ordinal)
            ? "find the targets with discovery.kubernetes and name them in a prometheus.scrape; or " : "";
    }
}
