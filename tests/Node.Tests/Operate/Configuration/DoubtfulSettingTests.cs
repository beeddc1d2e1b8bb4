using Weir.Node.Collect.Kubernetes.Api;
using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Node.Collect.Metrics.Scraping;
using Weir.Node.Collect.Sources.Syslog;
using Weir.Node.Operate.Configuration;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Delivery.Destinations;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>A setting with which Promtail or Alloy runs does not stop Weir.</summary>
public sealed class DoubtfulSettingTests
{
    private const string Url = "url = `http://loki/loki/api/v1/push`; ";
    private const string Client = "clients: [{url: 'http://loki/loki/api/v1/push'";
    private const string Job = Client + "}]\nscrape_configs:\n- job_name: j\n  ";
    private const string Files = Job + "static_configs: [{labels: {__path__: /a.log}}]\n  ";
    private const string Stage = Files + "pipeline_stages:\n  - ";
    private const string Nowhere = "forward_to = []; ";
    private const string Targets = Nowhere + "targets = []; ";

    private static readonly ConfigurationReader Reader = new(Stability.Experimental, new ConfigurationFormat());

    [Theory]
    [InlineData("loki.process", Nowhere + "stage.drop { expression = `{{ .name | contains(\"noisy\") }}` }")]
    [InlineData("loki.process", Nowhere + "stage.pack { labels = [`_entry`] }")]
    [InlineData("loki.write", "endpoint { " + Url + "batch_wait = `0s` }")]
    [InlineData("loki.write", "endpoint { " + Url + "max_backoff_period = `100ms` }")]
    [InlineData("loki.write", "endpoint { " + Url + "proxy_url = ``; no_proxy = `localhost` }")]
    [InlineData("prometheus.remote_write", "endpoint { " + Url + "queue_config { min_backoff = `10s` } }")]
    [InlineData("otelcol.exporter.otlp", "client { endpoint = `a:1` }; retry_on_failure { initial_interval = `1m` }")]
    [InlineData("loki.source.file", Targets + "file_watch { min_poll_frequency = `1s` }")]
    [InlineData("loki.source.file", Targets + "tail_from_end = true; decompression { enabled = true; format = `gz` }")]
    [InlineData("loki.source.journal", Nowhere + "path = `journal`")]
    [InlineData("loki.source.api", Nowhere + "max_send_message_size = `1GiB`")]
    [InlineData("loki.source.syslog", Nowhere + "listener { address = `:514`; protocol = `udp`; tls_config { } }")]
    [InlineData("discovery.docker", "host = `unix:///run/docker.sock`; refresh_interval = `500ms`")]
    [InlineData("discovery.dns", "names = []")]
    [InlineData("discovery.file", "files = [`/etc/targets/*`]")]
    [InlineData("discovery.kubernetes", "role = `pod`; selectors { role = `service` }")]
    [InlineData("prometheus.exporter.unix", "rootfs_path = ``")]
    [InlineData("otelcol.receiver.otlp", "grpc { max_recv_msg_size = `1GiB` }; output { }")]
    public void A_component_loads_with_a_warning(string component, string body)
    {
        var read = Reader.Read([new SourceFile("test.alloy", Write(component, body))]);

        Assert.Equal(DiagnosticSeverity.Warning, Assert.Single(read.Findings).Severity);
        Assert.NotNull(read.ToStrict().Plans);
    }

    [Theory]
    [InlineData("prometheus.scrape", Targets + "scheme = ``")]
    [InlineData("otelcol.receiver.otlp", "output { }")]
    [InlineData("loki.process", Nowhere + "stage.json { expressions = {a = `lenght(b)`} }")]
    [InlineData("loki.process", Nowhere + "stage.multiline { firstline = `` }")]
    [InlineData("loki.enrich", Targets + "target_match_label = ``")]
    [InlineData("loki.source.syslog", Nowhere + "listener { address = `:514` }; listener { address = `:514` }")]
    [InlineData("otelcol.processor.probabilistic_sampler", "attribute_source = `record`; output { }")]
    public void A_component_that_cannot_work_starts_with_a_warning_but_fails_a_check(string component, string body)
    {
        var read = Reader.Read([new SourceFile("test.alloy", Write(component, body))]);

        Assert.NotNull(read.Plans);
        Assert.Equal(Diagnostic.Unusable, Assert.Single(read.Doubts).Code);
        Assert.Null(read.ToStrict().Plans);
        Assert.Single(read.ToStrict().Errors);
    }

    [Theory]
    [InlineData(Stage + "{}", 1)]
    [InlineData(Stage + "docker: true", 1)]
    [InlineData(Stage + "cri: {max_partial_lines: 0}", 1)]
    [InlineData(Stage + "pack:", 0)]
    [InlineData(Stage + "tenant: {source: '', value: a}", 0)]
    [InlineData(Stage + "limit: {rate: 1_000, burst: 1e3, drop: 1}", 0)]
    [InlineData(Stage + "drop: {longer_than: 8 kilobytes}", 0)]
    [InlineData(Stage + "multiline: {firstline: '', max_wait_time: 0s, max_lines: -1}", 3)]
    [InlineData(Stage + "static_labels: {app.kubernetes.io/name: shop}", 1)]
    [InlineData(Stage + "metrics: {a: {type: histogram}, b: {type: histogram, config: {buckets: [1, .inf]}}}", 0)]
    [InlineData(Stage + "geoip: {db: /a.mmdb, db_type: city}", 1)]
    [InlineData(Stage + "geoip: {db: /a.mmdb, db_type: City, source: ip}", 1)]
    [InlineData(Files + "decompression: {enabled: false}", 0)]
    [InlineData(Files + "relabel_configs: [{action: labelmap, regex: __(.*), replacement: k8s.$1}]", 1)]
    [InlineData(Files + "relabel_configs: [{source_labels: [a], target_label: 'x-$1'}]", 1)]
    [InlineData(Job + "static_configs: [{labels: {__path__: /a.log, a.b: c}}]", 1)]
    [InlineData(Job + "journal: {max_age: ''}", 0)]
    [InlineData(Job + "syslog: {listen_address: ':514', listen_protocol: '', syslog_format: bsd}", 1)]
    [InlineData(Job + "docker_sd_configs: [{host: 'unix:///run/docker.sock', filters: [{name: label}]}]", 0)]
    [InlineData(Files + "\nserver: {log_format: text, trace_request_headers: true}", 2)]
    [InlineData(Files + "\nclient: {url: 'http://loki/loki/api/v1/push', external_labels: {a: b}}", 0)]
    [InlineData(Files + "\nclient: {url: 'http://other', external_labels: {host: '${HOSTNAME}'}}", 1)]
    [InlineData(Files + "\nclient: {url: 'http://other', oauth2: {client_id: a, token_url: 'http://b'}}", 1)]
    [InlineData(Files + "\nclient: {url: 'http://other', batchsize: 0, backoff_config: {min_period: 10m}}", 2)]
    public void A_Promtail_file_loads(string yaml, int warnings)
    {
        var read = Reader.ReadFiles([new SourceFile("promtail.yaml", yaml)]);

        Assert.Empty(read.Errors);
        Assert.Equal(warnings, read.Warnings.Count);
    }

    [Theory]
    [InlineData(Stage + "drop: {expression: '{{ ( }}'}")]
    [InlineData(Stage + "labels: {a.b: }")]
    [InlineData(Stage + "template: {source: a, template: '{{ .Value'}")]
    [InlineData(Files + "relabel_configs: [{action: labelmap, replacement: ''}]")]
    [InlineData(Job + "syslog: {listen_address: ':514', tls_config: {ca_file: /ca.pem}}")]
    [InlineData(Client + "}, {url: 'http://loki/loki/api/v1/push'}]")]
    // Promtail or Alloy evaluates these functions, so running without them would change the data.
    [InlineData(Stage + "replace: {expression: 'password=(.*)', replace: '{{ bcrypt .Value }}'}")]
    [InlineData(Stage + "json: {expressions: {a: 'lower(b)'}}")]
    public void What_the_original_rejects_or_Weir_cannot_do_is_an_error(string yaml) =>
        Assert.Single(Reader.ReadFiles([new SourceFile("promtail.yaml", yaml)]).Errors);

    [Fact]
    public void A_value_out_of_range_becomes_the_nearest_limit_and_zero_becomes_the_default()
    {
        const string Body = "endpoint { " + Url + "batch_wait = `1us`; remote_timeout = `0s`; "
            + "queue_config { min_shards = 5000 } }";

        var endpoint = ComponentText.Read<WriteOptions>(Write("loki.write", Body)).Endpoints.Single();

        Assert.Equal(TimeSpan.FromMilliseconds(1), endpoint.BatchWait);
        Assert.Equal(new EndpointOptions().RemoteTimeout, endpoint.RemoteTimeout);
        Assert.Equal(1024, endpoint.Queue.MinShards);
    }

    [Fact]
    public void A_syslog_listener_with_an_empty_TLS_block_is_plain_and_listens_once()
    {
        const string Body = Nowhere + "listener { address = `:514`; tls_config { } }; listener { address = `:514` }";

        var options = ComponentText.Read<SyslogSourceOptions>(Write("loki.source.syslog", Body));

        Assert.Null(Assert.Single(options.UsedListeners).UsedTls);
    }

    [Fact]
    public void Credentials_without_an_api_server_are_not_sent_to_the_cluster_of_the_pod()
    {
        var options = ComponentText.Read<KubernetesTargetsOptions>(
            Write("discovery.kubernetes", "role = `pod`; bearer_token = `other`"));

        var http = KubernetesServer.Of(options.Client, _ => "443", "/account").Http;

        Assert.Null(http.BearerToken);
        Assert.Equal("/account/token", http.BearerTokenFile);
    }

    [Fact]
    public void An_empty_list_of_scrape_protocols_is_the_default()
    {
        var options = ComponentText.Read<ScrapeOptions>(Write("prometheus.scrape", Targets + "scrape_protocols = []"));

        Assert.Equal(new ScrapeOptions().Protocols, options.Protocols);
    }

    private static string Write(string component, string body) =>
        $"{component} \"c\" {{\n{body.Replace("; ", "\n", StringComparison.Ordinal)}\n}}";
}
