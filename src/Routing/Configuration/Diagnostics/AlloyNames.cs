namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>The names that Grafana Alloy documents. They distinguish a block that Weir does not support from a mistyped
/// one.</summary>
internal static class AlloyNames
{
    /// <summary>Unsupported arguments of supported blocks, each as the block's name, a space and the argument's
    /// name.</summary>
    public static readonly IReadOnlySet<string> UnsupportedArguments = new HashSet<string>(StringComparer.Ordinal)
    {
        "otelcol.auth.oauth2 client_certificate_key", "otelcol.auth.oauth2 claims",
        "otelcol.auth.oauth2 client_certificate_key_file", "otelcol.auth.oauth2 client_certificate_key_id",
        "otelcol.auth.oauth2 signature_algorithm", "otelcol.auth.oauth2 iss", "otelcol.auth.oauth2 audience",
    };

    /// <summary>Blocks that configure the node or define modules.</summary>
    public static readonly IReadOnlySet<string> ConfigurationBlocks = new HashSet<string>(StringComparer.Ordinal)
    {
        "logging", "http", "tracing", "livedebugging", "remotecfg", "argument", "export", "declare", "foreach",
        "import.file", "import.git", "import.http", "import.string",
    };

    /// <summary>Stages of loki.process.</summary>
    public static readonly IReadOnlySet<string> Stages = new HashSet<string>(StringComparer.Ordinal)
    {
        "stage.cri", "stage.decolorize", "stage.docker", "stage.drop", "stage.eventlogmessage", "stage.geoip",
        "stage.json", "stage.label_drop", "stage.label_keep", "stage.labels", "stage.limit", "stage.logfmt",
        "stage.luhn", "stage.match", "stage.metrics", "stage.multiline", "stage.output", "stage.pack",
        "stage.pattern", "stage.regex", "stage.replace", "stage.sampling", "stage.split_json", "stage.static_labels",
        "stage.structured_metadata", "stage.structured_metadata_drop", "stage.template", "stage.tenant",
        "stage.timestamp", "stage.truncate", "stage.windowsevent",
    };

    // Prefixes of components in any version of Alloy or of its predecessor, Grafana Agent.
    private static readonly string[] Families =
    [
        "beyla.", "database_observability.", "faro.", "mimir.", "module.", "otelcol.", "phlare.", "prometheus.",
        "pyroscope.",
    ];

    /// <summary>Whether a name is that of a component of Alloy.</summary>
    public static bool IsComponent(string name) => Components.Contains(name)
        || Families.Any(family => name.StartsWith(family, StringComparison.Ordinal));

    /// <summary>The components that Alloy documents.</summary>
    public static readonly IReadOnlySet<string> Components = new HashSet<string>(StringComparer.Ordinal)
    {
        "beyla.ebpf", "database_observability.mysql", "database_observability.postgres",
        "database_observability.sql_server", "discovery.aws", "discovery.azure", "discovery.consul",
        "discovery.consulagent", "discovery.digitalocean", "discovery.dns", "discovery.docker",
        "discovery.dockerswarm", "discovery.ec2", "discovery.eureka", "discovery.file", "discovery.gce",
        "discovery.hetzner", "discovery.http", "discovery.ionos", "discovery.kubelet", "discovery.kubernetes",
        "discovery.kuma", "discovery.lightsail", "discovery.linode", "discovery.marathon", "discovery.nerve",
        "discovery.nomad", "discovery.openstack", "discovery.ovhcloud", "discovery.process", "discovery.puppetdb",
        "discovery.relabel", "discovery.scaleway", "discovery.serverset", "discovery.triton", "discovery.uyuni",
        "faro.receiver", "local.file", "local.file_match", "loki.echo", "loki.enrich", "loki.process",
        "loki.relabel", "loki.rules.kubernetes", "loki.secretfilter", "loki.source.api", "loki.source.awsfirehose",
        "loki.source.azure_event_hubs", "loki.source.cloudflare", "loki.source.docker", "loki.source.file",
        "loki.source.gcplog", "loki.source.gelf", "loki.source.heroku", "loki.source.journal", "loki.source.kafka",
        "loki.source.kubernetes", "loki.source.kubernetes_events", "loki.source.podlogs", "loki.source.syslog",
        "loki.source.windowsevent", "loki.write", "mimir.alerts.kubernetes", "mimir.rules.kubernetes",
        "otelcol.auth.basic", "otelcol.auth.bearer", "otelcol.auth.google", "otelcol.auth.headers",
        "otelcol.auth.oauth2", "otelcol.auth.sigv4", "otelcol.connector.count", "otelcol.connector.host_info",
        "otelcol.connector.servicegraph", "otelcol.connector.signaltometrics", "otelcol.connector.spanlogs",
        "otelcol.connector.spanmetrics", "otelcol.exporter.awss3", "otelcol.exporter.datadog",
        "otelcol.exporter.debug", "otelcol.exporter.faro", "otelcol.exporter.file", "otelcol.exporter.googlecloud",
        "otelcol.exporter.googlecloudpubsub", "otelcol.exporter.kafka", "otelcol.exporter.loadbalancing",
        "otelcol.exporter.loki", "otelcol.exporter.otlp", "otelcol.exporter.otlphttp", "otelcol.exporter.prometheus",
        "otelcol.exporter.splunkhec", "otelcol.exporter.syslog", "otelcol.extension.jaeger_remote_sampling",
        "otelcol.processor.attributes", "otelcol.processor.batch", "otelcol.processor.cumulativetodelta",
        "otelcol.processor.deltatocumulative", "otelcol.processor.discovery", "otelcol.processor.filter",
        "otelcol.processor.groupbyattrs", "otelcol.processor.interval", "otelcol.processor.k8sattributes",
        "otelcol.processor.memory_limiter", "otelcol.processor.metric_start_time",
        "otelcol.processor.probabilistic_sampler", "otelcol.processor.redaction",
        "otelcol.processor.resourcedetection", "otelcol.processor.span", "otelcol.processor.tail_sampling",
        "otelcol.processor.transform", "otelcol.receiver.awscloudwatch", "otelcol.receiver.awsecscontainermetrics",
        "otelcol.receiver.awss3", "otelcol.receiver.cloudflare", "otelcol.receiver.datadog", "otelcol.receiver.faro",
        "otelcol.receiver.file_stats", "otelcol.receiver.filelog", "otelcol.receiver.fluentforward",
        "otelcol.receiver.googlecloudpubsub", "otelcol.receiver.influxdb", "otelcol.receiver.jaeger",
        "otelcol.receiver.kafka", "otelcol.receiver.loki", "otelcol.receiver.nginx", "otelcol.receiver.opencensus",
        "otelcol.receiver.otlp", "otelcol.receiver.prometheus", "otelcol.receiver.solace",
        "otelcol.receiver.splunkhec", "otelcol.receiver.syslog", "otelcol.receiver.tcplog",
        "otelcol.receiver.vcenter", "otelcol.receiver.zipkin", "otelcol.storage.file", "prometheus.echo",
        "prometheus.enrich", "prometheus.exporter.apache", "prometheus.exporter.azure",
        "prometheus.exporter.blackbox", "prometheus.exporter.cadvisor", "prometheus.exporter.catchpoint",
        "prometheus.exporter.cloudwatch", "prometheus.exporter.consul", "prometheus.exporter.databricks",
        "prometheus.exporter.dnsmasq", "prometheus.exporter.elasticsearch", "prometheus.exporter.gcp",
        "prometheus.exporter.github", "prometheus.exporter.kafka", "prometheus.exporter.memcached",
        "prometheus.exporter.mongodb", "prometheus.exporter.mssql", "prometheus.exporter.mysql",
        "prometheus.exporter.oracledb", "prometheus.exporter.postgres", "prometheus.exporter.process",
        "prometheus.exporter.redis", "prometheus.exporter.self", "prometheus.exporter.snmp",
        "prometheus.exporter.snowflake", "prometheus.exporter.squid", "prometheus.exporter.static",
        "prometheus.exporter.statsd", "prometheus.exporter.unix", "prometheus.exporter.windows",
        "prometheus.operator.podmonitors", "prometheus.operator.probes", "prometheus.operator.scrapeconfigs",
        "prometheus.operator.servicemonitors", "prometheus.receive_http", "prometheus.relabel",
        "prometheus.remote_write", "prometheus.scrape", "pyroscope.ebpf", "pyroscope.enrich", "pyroscope.java",
        "pyroscope.receive_http", "pyroscope.relabel", "pyroscope.scrape", "pyroscope.write", "remote.http",
        "remote.kubernetes.configmap", "remote.kubernetes.secret", "remote.s3", "remote.vault",
    };
}
