using System.CommandLine;
using System.Text.RegularExpressions;
using Weir.Node.Operate.Configuration;
using Weir.Node.Tests.Reference;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Faults;

/// <summary>Renders every remedy for each kind of component that can raise it, in both syntaxes.</summary>
[Trait("Kind", "Wording")]
public sealed partial class RemedySettingsTests
{
    private const string Writes = "loki.write prometheus.remote_write";
    private const string Otlp = "otelcol.exporter.otlp otelcol.exporter.otlphttp otelcol.exporter.loadbalancing";
    private const string Listeners = "loki.source.api loki.source.syslog loki.source.gelf loki.source.heroku "
        + "loki.source.awsfirehose prometheus.receive_http otelcol.receiver.otlp faro.receiver";

    private const string Files = "loki.source.file otelcol.receiver.filelog";

    /// <summary>It has every key that a remedy may name, and loads.</summary>
    private const string PromtailFile = """
        # weir: time_sharding: false
        positions: {filename: /var/lib/positions.yaml}
        limits_config: {readline_rate_enabled: true, readline_rate: 10, max_streams: 10}
        clients:
          - url: https://loki/loki/api/v1/push
            tenant_id: a
            timeout: 5s
            proxy_url: http://proxy
            tls_config: {ca_file: /ca, cert_file: /cert, key_file: /key, server_name: loki}
        scrape_configs:
          - job_name: a
            syslog: {listen_address: "127.0.0.1:1", idle_timeout: 1m, use_incoming_timestamp: true,
              syslog_format: rfc3164}
            pipeline_stages:
              - structured_metadata: {id: id}
              - geoip: {db: /city.mmdb, source: ip, db_type: city, set_labels: always}
              - timestamp: {source: t, format: Unix, fallback_formats: [RFC3339], action_on_failure: skip}
          - job_name: k
            kubernetes_sd_configs: [{role: pod, api_server: "https://api"}, {role: pod, kubeconfig_file: /k}]
          - job_name: b
            kafka:
              brokers: ["kafka:1"]
              topics: [t]
              group_id: g
              authentication: {type: sasl, sasl_config: {mechanism: PLAIN, user: u, password: p}}
        """;

    /// <summary>Beginnings of codes, and the components that raise them; the first match counts. A code without a
    /// match is the node's, and its remedy has to name the component of any setting.</summary>
    private static readonly string[][] Raisers =
    [
        ["destination.series destination.too_many_series", "prometheus.remote_write"],
        ["destination.client_ignored destination.too_many_headers delivery.traces", "otelcol.exporter.otlp"],
        ["rejected.records", "otelcol.exporter.otlphttp"],
        ["rejected.series rejected.late", $"prometheus.remote_write {Otlp}"],
        ["rejected.stream rejected.ingestion rejected.too_old", "loki.write otelcol.exporter.otlphttp"],
        ["destination.high rejected.too_far rejected.unconfirmed rejected.dead lane.storm", "loki.write"],
        ["endpoint.lookup endpoint.queries endpoint.store", "loki.write"],
        ["destination.tenant destination.too_many destination.ignored rejected.too_many", Writes],
        ["lane.tenant_held lane.tenant_unusable lane.unrouted loss.backlog revision.undeliverable", Writes],
        ["destination. endpoint. lane. rejected. loss.dropped", $"{Writes} {Otlp}"],
        ["file.archive file.positions file.pod spool.stranded", "loki.source.file"],
        ["file.", Files],
        ["listener.too_many listener.format", "loki.source.syslog"],
        ["listener.", Listeners],
        ["source.", $"{Files} {Listeners} loki.source.journal loki.source.docker loki.source.kafka"],
        ["component.geoip", "stage.geoip"],
        ["component.timestamp", "stage.timestamp"],
        ["journal.", "loki.source.journal"],
        ["kafka.", "loki.source.kafka"],
        ["docker.", "loki.source.docker discovery.docker"],
        ["kubernetes.workloads kubernetes.too_many", "loki.source.kubernetes_events"],
        ["kubernetes.", "discovery.kubernetes loki.source.kubernetes loki.source.kubernetes_events "
            + "loki.source.podlogs remote.kubernetes.secret prometheus.operator.podmonitors "
            + "otelcol.processor.k8sattributes otelcol.exporter.loadbalancing"],
        ["loss.pod_log", "loki.source.kubernetes"],
        ["scrape.", "prometheus.scrape prometheus.operator.podmonitors prometheus.operator.scrapeconfigs"],
        ["exporter.no_matcher", "prometheus.exporter.process"],
        ["exporter.", "prometheus.exporter.unix prometheus.exporter.cadvisor prometheus.exporter.blackbox"],
        ["telemetry.delta_stream telemetry.delta_out", "otelcol.processor.deltatocumulative"],
        ["telemetry.delta", "otelcol.exporter.prometheus"],
        ["telemetry.sampling", "otelcol.processor.tail_sampling"],
        ["telemetry.", "otelcol.exporter.loadbalancing"],
        ["alert.", "alerting"],
        ["broker.", "cluster"],
        ["remotecfg.", "remotecfg"],
    ];

    /// <summary>Facts that only one kind of component sets.</summary>
    private static readonly Dictionary<string, string> FactOwners = new()
    {
        ["is_format"] = "prometheus.remote_write", ["too_old"] = "prometheus.remote_write",
        ["queue_is_full"] = "loki.write", ["stream_limited"] = "loki.write", ["origin"] = "faro.receiver",
    };

    private static readonly string[] InPromtail =
    [
        "", "loki.write", "loki.source.file", "loki.source.api", "loki.source.syslog", "loki.source.gelf",
        "loki.source.heroku", "loki.source.journal", "loki.source.docker", "loki.source.kafka", "discovery.docker",
        "discovery.kubernetes", "stage.geoip", "stage.timestamp",
    ];

    /// <summary>These need a setting or a feature that no Promtail file has.</summary>
    private static readonly string[] OnlyInAlloy =
    [
        "destination.left_out", "lane.tenant_held", "lane.tenant_unusable", "loss.backlog_dropped", "revision.",
    ];

    /// <summary>Names in other programs, in relabelling rules and in metadata, and words before "block" that are no
    /// names.</summary>
    private static readonly string[] Foreign =
    [
        "--web.enable-remote-write-receiver", "--web.enable-otlp-receiver", "--enable-feature",
        "limits_config", "shard_streams", "time_sharding_enabled", "reject_old_samples_max_age",
        "max_global_streams_per_user", "out_of_order_time_window", "past_grace_period", "prometheus.yml", "add_vhost",
        "set_permissions", "quorum_status", "node_exporter", "delete_key", "--group-add", "--add", "--consumer",
        "tempo_discarded_spans_total", "--directory", "--file", "delete_queue", "the", "authentication",
        "source_labels", "target_label", "parse_error",
    ];

    private static readonly ILookup<string, string> Settings = KnownArgument.FindAll()
        .SelectMany(argument => argument.Blocks.Append(argument.Slot.Name), (argument, name) => (argument.Page, name))
        .ToLookup(setting => setting.Page, setting => setting.name);

    private readonly RootCommand _root = WeirCommand.Create();

    [Fact]
    public void Each_command_parses_with_the_options_of_its_reader()
    {
        var caller = new CallerOptions("web-1:9", "/a b", "shop");
        var commands = RenderAll().Select(remedy => caller.AddTo(remedy.Text.Render(), remedy.Text.Commands))
            .SelectMany(SuggestedCommand.FindAll).Distinct().ToList();

        Assert.Contains(@"weir lanes resume 'it'\''s 1' --addr web-1:9 --token-file '/a b'", commands);
        Assert.All(commands, line => Assert.Empty(
            _root.Parse(new ExampleCommand(line.Replace(@"\'", "\"'\"")).SplitWords()[1..]).Errors));
    }

    [Fact]
    public void Each_setting_exists_in_that_component_and_syntax()
    {
        var unknown = RenderAll().SelectMany(remedy => FindUnknown(remedy).Select(
            name => $"{remedy.Code} in {remedy.Component}{(remedy.IsPromtail ? " (Promtail)" : "")}: {name}")).ToList();

        Assert.True(unknown.Count == 0, string.Join('\n', unknown.Distinct()));
    }

    [Fact]
    public void A_setting_outside_an_optional_part_has_a_name_in_every_component() => Assert.Empty(
        from kind in FaultCatalogue.All
        from component in ListRaisers(kind)
        from name in FactName().Matches(FaultText.SelectParts(kind.Remedy, kind.Create().FitTo(component, false)))
        where name.Value.StartsWith(SettingNames.Prefix, StringComparison.Ordinal) && !name.Groups["format"].Success
        where SettingNames.Find(name.Value, component).Length == 0
        select $"{kind} in {component}: {name}");

    [Fact]
    public void The_Promtail_keys_are_accepted() => Assert.Empty(
        new ConfigurationReader(Stability.Experimental, new ConfigurationFormat())
            .ReadFiles([new SourceFile("promtail.yaml", PromtailFile)]).Errors);

    private static string[] ListRaisers(FaultKind kind) =>
        (Array.Find(Raisers, row => row[0].Split(' ').Any(kind.Code.StartsWith))?[1] ?? "").Split(' ');

    /// <summary>With all facts, and without each one whose absence selects a part.</summary>
    private static IEnumerable<Rendered> RenderAll() =>
        from kind in FaultCatalogue.All
        from component in ListRaisers(kind)
        from isPromtail in Enumerable.Range(0, 2).Select(syntax => syntax == 1)
        where !isPromtail || (InPromtail.Contains(component) && !OnlyInAlloy.Any(kind.Code.StartsWith))
        let bare = kind.Create("it's 1").FitTo(component, isPromtail)
        let template = bare.RemedyTemplate + (kind == EndpointFaults.Failed ? LaneFaults.Alternatives : "")
        let facts = FactName().Matches(template).Select(name => name.Value).Distinct()
            .Where(name => FactOwners.GetValueOrDefault(name, component) == component).ToList()
        from absent in facts.Where(name => template.Contains($"{{{name}:unless}}")).Append("")
        let fault = facts.Except([absent]).Aggregate(bare, (made, name) => made.With(name, "1"))
        select new Rendered(kind.Code, component, isPromtail, RemedyText.Create(template, fault));

    private IEnumerable<string> FindUnknown(Rendered remedy)
    {
        var flags = _root.Subcommands.Single(command => command.Name == "run").Options.Select(option => option.Name)
            .Append("--yes");
        foreach (var (index, part) in remedy.Text.Render().Split(FaultText.Convert).Index())
        {
            var names = SettingName().Matches(CommandOrValue().Replace(part, "")).Select(name => name.Value).ToList();
            var components = names.Intersect(ComponentPages.Names).Append(remedy.Component);
            var known = remedy.IsPromtail && index == 0
                ? PromtailFile.Split([' ', ':', '{', '\n']).Append("__path__")
                : components.SelectMany(component => Settings[component].Append(component));
            if (Settings[remedy.Component].Contains("targets")) known = known.Append("__path__");
            // The components that feed a destination have it.
            if (!remedy.IsPromtail && Writes.Split(' ').Contains(remedy.Component)) known = known.Append("forward_to");
            foreach (var name in names.Except(known).Except(flags).Except(Foreign)) yield return name;

            // Stages cannot be put before a destination for samples or records.
            if (remedy.Component.Split('.')[0] is not ("otelcol" or "prometheus")) continue;
            foreach (var name in names.Where(name => name.Split('.')[0] is "stage" or "local")) yield return name;
        }
    }

    [GeneratedRegex(@"(?<=\{)[a-z_]+(?=(?<format>:)|\})")]
    private static partial Regex FactName();

    [GeneratedRegex("""`[^`]*`|(?<== )"[^"]*"|\bweir_\w+""")]
    private static partial Regex CommandOrValue();

    [GeneratedRegex(
        """
        (?<![\w./-]) (
          (loki|prometheus|otelcol|local|discovery|stage)(\.\w+)+ | --[a-z]+([.-][a-z]+)* | __path__
          | [a-z]+(_[a-z0-9]+)+ | [a-z]+(?=\ (=|\{|block\b)) | (?<=(endpoint|client|exporter)'s\ )(url|timeout|endpoint)
        )
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex SettingName();

    private sealed record Rendered(string Code, string Component, bool IsPromtail, RemedyText Text);
}
