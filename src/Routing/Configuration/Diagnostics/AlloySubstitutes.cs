namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>Suggests replacements for Alloy components that Weir does not have.</summary>
internal static class AlloySubstitutes
{
    private const string Exporter = "prometheus.exporter.";

    private const string RemoteWriteBlock = """
        prometheus.remote_write "default" {
          endpoint {
            url = "http://localhost:9090/api/v1/write"
          }
        }
        """;

    /// <returns>A hint with the new name; null unless Alloy has renamed the component.</returns>
    public static string? NewNameOf(string component) =>
        component == Exporter + "agent" ? "it was renamed to prometheus.exporter.self" : null;

    /// <returns>The beginning of a hint, ending in "or "; "" if there is no replacement.</returns>
    public static string Of(string component)
    {
        if (ProgramOf(component) is { } program)
        {
            return $"run {program.Name} (github.com/{program.Owner}/{program.Repository ?? program.Name}), and scrape "
                + $"its port {program.Port} with prometheus.scrape; or ";
        }

        return component.StartsWith("discovery.", StringComparison.Ordinal)
            ? "use discovery.file or discovery.http to read targets from another program; or " : "";
    }

    /// <summary>Creates the <c>prometheus.scrape</c> block that replaces an exporter. It keeps Alloy's job name, which
    /// dashboards query.</summary>
    /// <param name="label">The exporter's label.</param>
    /// <param name="forwardTo">The expression for <c>forward_to</c>. If it is null, the configuration has no
    /// destination for samples, and the result includes one.</param>
    /// <returns>Null unless the component is an exporter that also exists as a standalone program.</returns>
    public static string? ScrapeBlockOf(string component, string? label, string? forwardTo)
    {
        if (ProgramOf(component) is not { } program) return null;
        var name = component[Exporter.Length..];
        List<(string Name, string Value)> arguments =
        [
            ("targets", $"[{{__address__ = \"localhost:{program.Port}\"}}]"), ("job_name", $"\"integrations/{name}\""),
        ];
        if (program.Probe is var (path, parameters))
            arguments.AddRange([("metrics_path", $"\"{path}\""), ("params", parameters)]);
        arguments.Add(("forward_to", forwardTo ?? "[prometheus.remote_write.default.receiver]"));
        var width = arguments.Max(argument => argument.Name.Length);
        var body = string.Concat(arguments.Select(one => $"  {one.Name.PadRight(width)} = {one.Value}\n"));
        // Include the exporter's name in the label, because exporters of different kinds often share a label.
        var scrapeLabel = label is null || label == name ? name : $"{name}_{label}";
        var scrape = $"prometheus.scrape \"{scrapeLabel}\" {{\n{body}}}";
        return forwardTo is null ? $"{scrape}\n{RemoteWriteBlock}" : scrape;
    }

    private static ExporterProgram? ProgramOf(string component) =>
        !component.StartsWith(Exporter, StringComparison.Ordinal) ? null : component[Exporter.Length..] switch
        {
            "apache" => new("apache_exporter", 9117, "Lusitaniae"),
            "azure" => new("azure-metrics-exporter", 8080, "webdevops", Probe: ("/probe/metrics/list",
                """{subscription = ["ID"], resourceType = ["TYPE"], metric = ["METRIC"]}""")),
            "catchpoint" => new("catchpoint-exporter", 9090, "grafana", "catchpoint-prometheus-exporter"),
            "cloudwatch" => new("yace", 5000, "prometheus-community", "yet-another-cloudwatch-exporter"),
            "consul" => new("consul_exporter", 9107, "prometheus"),
            "databricks" => new("databricks-exporter", 9976, "grafana", "databricks-prometheus-exporter"),
            "dnsmasq" => new("dnsmasq_exporter", 9153, "google"),
            "elasticsearch" => new("elasticsearch_exporter", 9114, "prometheus-community"),
            "gcp" => new("stackdriver_exporter", 9255, "prometheus-community"),
            "github" => new("github-exporter", 9171, "githubexporter"),
            "kafka" => new("kafka_exporter", 9308, "danielqsj"),
            "memcached" => new("memcached_exporter", 9150, "prometheus"),
            "mongodb" => new("mongodb_exporter", 9216, "percona"),
            "mssql" => new("sql_exporter", 9399, "burningalchemist"),
            "mysql" => new("mysqld_exporter", 9104, "prometheus"),
            "oracledb" => new("oracledb_exporter", 9161, "oracle", "oracle-db-appdev-monitoring"),
            "postgres" => new("postgres_exporter", 9187, "prometheus-community"),
            "redis" => new("redis_exporter", 9121, "oliver006"),
            "snmp" => new("snmp_exporter", 9116, "prometheus", Probe: ("/snmp",
                """{target = ["DEVICE"], module = ["if_mib"], auth = ["public_v2"]}""")),
            "snowflake" => new("snowflake-exporter", 9975, "grafana", "snowflake-prometheus-exporter"),
            "squid" => new("squid-exporter", 9301, "boynux"),
            "statsd" => new("statsd_exporter", 9102, "prometheus"),
            "windows" => new("windows_exporter", 9182, "prometheus-community"),
            _ => null,
        };

    /// <summary>The standalone release of an exporter that Alloy has built in.</summary>
    /// <param name="Port">The exporter's default port.</param>
    /// <param name="Repository">The GitHub repository; null if it has the program's name.</param>
    /// <param name="Probe">The path and parameters to scrape, for a program whose <c>/metrics</c> describes only
    /// itself.</param>
    private sealed record ExporterProgram(
        string Name, int Port, string Owner, string? Repository = null, (string Path, string Parameters)? Probe = null);
}
