using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Promtail;

namespace Weir.Routing.Configuration.Redaction;

/// <summary>Builds the schema that decides which values of a YAML text are hidden. It covers Promtail files, rule
/// files, pipeline tests, tenants files and blackbox modules. A Promtail field has the same <see cref="OptionKind"/> at
/// any indentation.</summary>
internal static class YamlSchema
{
    // Names of blocks that the readers look up directly, so they are in no table of fields.
    private static readonly string[] Blocks =
    [
        "server", "client", "clients", "scrape_configs", "http_client_config", "authentication", "sasl_config",
        "grpc_tls_config",
    ];

    private static readonly string[] OpenBlocks =
    [
        "positions", "target_config", "limits_config", "global", "tracing", "options", "wal", "static_configs",
        "pipeline_stages", "relabel_configs", "decompression", "match", "stages", "metrics", "static_labels",
        "structured_metadata", "labeldrop", "labelallow",
        // Rule files and pipeline tests.
        "groups", "rules", "annotations", "metadata", "spec", "data", "items", "tests", "config",
    ];

    private static readonly string[] PlainOptions =
    [
        "job_name", "encoding", "external_labels", "drop_rate_limited_batches", "filename", "targets", "job",
        "__path__", "selector", "apiVersion", "kind", "alert", "record", "expr", "for", "component", "now",
    ];

    public static DisplaySchema Create()
    {
        var schema = new DisplaySchema();
        foreach (var name in Blocks) schema.Add(DisplaySchema.Any, name, OptionKind.Block);
        foreach (var name in OpenBlocks) schema.Add(DisplaySchema.Any, name, OptionKind.Open);
        foreach (var name in PlainOptions) schema.Add(DisplaySchema.Any, name, OptionKind.Plain);
        foreach (var name in (string[])["value", "values", "secrets"])
            schema.Add(DisplaySchema.Any, name, OptionKind.Unknown);
        schema.Add(DisplaySchema.Any, "url", OptionKind.Url);
        foreach (var (name, fields) in ListSections()) AddSection(schema, name, fields);
        return schema;
    }

    public static DisplaySchema Create(Type probeModule, Type tenant)
    {
        var schema = Create();
        schema.AddRecord("", "tenants", tenant);
        schema.Add("", "modules", OptionKind.Block);
        schema.Add("modules", DisplaySchema.Any, schema.AddRecord("", DisplaySchema.Any + "modules", probeModule));
        return schema;
    }

    public static IEnumerable<(string Name, IReadOnlyList<Field> Fields)> ListSections() =>
    [
        ("server", ServerFields.Main), ("clients", ClientFields.Endpoint), ("relabel_configs", RelabelFields.Rule),
        ("docker_sd_configs", DiscoveryFields.Docker), ("journal", SourceFields.Journal),
        ("syslog", SourceFields.Syslog), ("loki_push_api", SourceFields.Push), ("gelf", SourceFields.Gelf),
        ("windows_events", SourceFields.WindowsEvents), ("kafka", SourceFields.Kafka),
        ("sasl_config", SourceFields.KafkaSasl), ("cloudflare", SourceFields.Cloudflare),
        ("heroku_drain", SourceFields.Heroku), ("gcplog", SourceFields.GcplogPull), ("gcplog", SourceFields.GcplogPush),
        ("azure_event_hubs", SourceFields.AzureEventHubs),
        .. DiscoveryFields.OfFiles.Select(discovery => (discovery.Field, discovery.Fields)),
        .. StageFields.All.Select(stage => (stage.Key, stage.Value.Fields)),
    ];

    private static OptionKind AddSection(DisplaySchema schema, string name, IReadOnlyList<Field> fields)
    {
        var section = OptionKind.Open;
        foreach (var field in fields)
        {
            var kind = field.Fields.Count > 0 ? AddSection(schema, field.Name, field.Fields) : Classify(field);
            // A name that is also a known block applies only in this section: Consul's "server" is an address, but
            // Promtail's top-level "server" is a block.
            schema.Add(Blocks.Contains(field.Name) ? name : DisplaySchema.Any, field.Name, kind);
            if (kind > OptionKind.Plain) section = OptionKind.Block;
        }

        schema.Add(DisplaySchema.Any, name, section);
        return section;
    }

    private static OptionKind Classify(Field field)
    {
        var asMap = OptionKinds.ClassifyMap(field.Name);
        if (asMap != OptionKind.Plain && field.Kind != FieldKind.Missed) return asMap;
        if (OptionKinds.ClassifyText(field.Name) == OptionKind.Url) return OptionKind.Url;
        if (Blocks.Contains(field.Name)) return OptionKind.Block;
        var describesSecret = field.Name.Split('_')[^1] is "file" or "type" or "method" or "name";
        return OptionKinds.SuggestsSecret(field.Name) && !describesSecret ? OptionKind.Secret : OptionKind.Plain;
    }
}
