namespace Weir.Routing.Foundation.Faults;

/// <summary>Gives the name that a setting has in each kind of component, so that components can share a remedy. For
/// example, <c>{own_timeout}</c> in a remedy's template becomes "remote_timeout" for <c>loki.write</c>.</summary>
/// <remarks>If the component has no such setting, the placeholder is empty, and an optional part of the template that
/// contains it is left out.</remarks>
internal static class SettingNames
{
    public const string Prefix = "own_";

    private const string Loki = "loki.", RemoteWrite = "prometheus.remote_write", Otel = "otelcol.";
    private const string OtlpHttp = "otelcol.exporter.otlphttp", Balancer = "otelcol.exporter.loadbalancing";
    private const string Scrape = "prometheus.scrape", Operator = "prometheus.operator.";

    // The setting names for each placeholder and component type. The first row whose prefix matches the component's id
    // applies. If the component is unknown, the placeholder's first row does.
    private static readonly Row[] Rows =
    [
        new("own_url", [Loki, RemoteWrite], "the endpoint's url", Promtail: "the client's url"),
        new("own_url", [Balancer], "the resolver block"),
        new("own_url", [Otel], "the client's endpoint"),
        new("own_timeout", [Loki, RemoteWrite], "remote_timeout", Promtail: "the client's timeout"),
        new("own_timeout", [OtlpHttp], "the client's timeout"),
        new("own_timeout", [Balancer], "the timeout in the otlp block"),
        new("own_timeout", [Otel], "the exporter's timeout"),
        new("own_tls", [Loki, RemoteWrite], "the endpoint's tls_config", Promtail: "the client's tls_config"),
        new("own_tls", [Otel], "the client's tls block"),
        new("own_proxy", [Loki, RemoteWrite, OtlpHttp], "proxy_url"),
        new("own_tenant_entry", [Loki, RemoteWrite], "tenant entry", Promtail: ""),
        new("own_backlog", [Loki, RemoteWrite], "backlog", Promtail: ""),
        new("own_receivers", [Loki, RemoteWrite], "forward_to"),
        new("own_receivers", [Otel], "the outputs of other components"),
        new("own_tenant", [Loki], "stage.tenant or tenant_label", Promtail: "tenant_id or the tenant stage"),
        new("own_tenant", [RemoteWrite], "tenant_label"),
        new("own_tenant", [Otel], "the X-Scope-OrgID header"),
        new("own_default_tenant", [Loki], "the endpoint's tenant_id", Promtail: "the client's tenant_id"),
        new("own_default_tenant", [RemoteWrite], "X-Scope-OrgID in the endpoint's headers"),
        new("own_default_tenant", [Otel], "X-Scope-OrgID in the client's headers"),
        new("own_filter", [Loki], "stage.drop or stage.sampling", Promtail: "a drop or sampling stage"),
        new("own_filter", [RemoteWrite], "write_relabel_config"),
        new("own_filter", [Otel], "otelcol.processor.filter"),
        new("own_series_guard", [RemoteWrite], "series_guard"),
        new("own_guard", [Loki], "cardinality_guard"),
        new("own_time_sharding", [Loki], "remove time_sharding = false from the endpoint block",
            Promtail: "remove the comment line \"# weir: time_sharding: false\" from the Promtail file"),
        new("own_time_zone", [Loki], "the location of the timestamp stage"),
        new("own_rate_limit", [Loki], "the rate of any stage.limit in its pipeline",
            Promtail: "readline_rate or the rate of any limit stage"),
        new("own_incoming_time", [], "use_incoming_timestamp"),
        new("own_path", [Loki, "local."], "__path__"),
        new("own_path", [Otel], "include"),
        new("own_glob", [Loki, "local."], "local.file_match", Promtail: "__path__"),
        new("own_glob", [Otel], "include"),
        new("own_exclude", [Loki, "local."], "the target's __path_exclude__"),
        new("own_exclude", [Otel], "the receiver's exclude list"),
        new("own_api_client", [Loki, "discovery.", "remote.", Operator], "kubeconfig_file or api_server"),
        new("own_scrape_timeout", [Scrape], "scrape_timeout"),
        new("own_scrape_timeout", [Operator], "scrapeTimeout in the resource"),
        new("own_metrics_path", [Scrape], "metrics_path"),
        new("own_metrics_path", [Operator], "the path in the resource"),
        new("own_target_limit", [Scrape], "target_limit"),
        new("own_target_limit", [Operator], "targetLimit in the resource"),
        new("own_target_rules", [Scrape], "discovery.relabel"),
        new("own_target_rules", [Operator], "its relabelings"),
        new("own_scrape_time", [Scrape], "honor_timestamps = false"),
        new("own_scrape_time", [Operator], "honorTimestamps: false in the resource"),
    ];

    /// <summary>Whether the component with a given id has a given argument. The Node project sets this, because it
    /// defines the components.</summary>
    public static Func<string, string, bool> HasArgument { get; set; } = (_, _) => false;

    /// <param name="component">The component's id without its module; "" if it is unknown.</param>
    /// <returns>"" if the component has no such setting.</returns>
    public static string Find(string name, string component = "", bool isPromtail = false)
    {
        var row = Array.Find(Rows, row => row.Name == name && (component.Length == 0 || row.AppliesTo(component)));
        return (isPromtail ? row?.Promtail : null) ?? row?.Alloy ?? "";
    }

    /// <param name="Components">Prefixes of component ids. If empty, the row applies to every component with an
    /// argument named <paramref name="Alloy"/>.</param>
    /// <param name="Promtail">Null if it is the same as in Alloy syntax.</param>
    private sealed record Row(string Name, string[] Components, string Alloy, string? Promtail = null)
    {
        public bool AppliesTo(string component) => Components.Length == 0 ? HasArgument(component, Alloy)
            : Array.Exists(Components, start => component.StartsWith(start, StringComparison.Ordinal));
    }
}
