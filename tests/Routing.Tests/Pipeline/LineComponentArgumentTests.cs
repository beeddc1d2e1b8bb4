using System.Text;
using Weir.Protocol.Batches;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Enriching;
using Weir.Routing.Pipeline.Relabeling;
using Weir.Routing.Pipeline.Secrets;

namespace Weir.Routing.Tests.Pipeline;

/// <summary>The arguments of the components that lines pass through, from their text to what comes out.</summary>
public sealed class LineComponentArgumentTests
{
    private const string SecretRules = "[[rules]]\nid = \"tok\"\nregex = '''tok_(\\w+)'''\n";

    private readonly RecordingHost _host = new("test", new SlowTime());
    private readonly CollectingReceiver _receiver = new();

    [Theory]
    [InlineData("rule {\n source_labels = [\"app\", \"host\"]\n separator = \"@\"\n regex = \"(.+)@h(.)\"\n"
        + " replacement = \"$2.$1\"\n target_label = \"app\"\n}", "{app=\"1.shop\", host=\"h1\"}")]
    [InlineData("rule {\n source_labels = [\"app\"]\n action = \"hashmod\"\n modulus = 1\n target_label = \"host\"\n}",
        "{app=\"shop\", host=\"0\"}")]
    public async Task A_rule_makes_the_label_that_it_describes(string rule, string expected)
    {
        await RelabelAsync(rule, "h1");

        Assert.Equal(expected, Assert.Single(_receiver.Entries).Stream);
    }

    [Fact]
    public async Task A_rule_may_keep_a_list_of_a_thousand_names()
    {
        var names = string.Join('|', Enumerable.Range(0, 1000).Select(i => $"host_number_{i}"));

        await RelabelAsync(
            $"rule {{\n source_labels = [\"host\"]\n action = \"keep\"\n regex = \"{names}\"\n}}",
            "host_number_999", "host_number_1000");

        Assert.Equal("{app=\"shop\", host=\"host_number_999\"}", Assert.Single(_receiver.Entries).Stream);
    }

    [Fact]
    public async Task A_small_cache_forgets_label_sets()
    {
        await RelabelAsync("max_cache_size = 1\nrule { target_label = \"x\" }", "h1", "h2", "h1");

        Assert.Equal(3, _host.Metrics.Sum("loki_relabel_cache_misses"));
    }

    [Fact]
    public async Task Enrich_copies_the_named_labels_of_the_target_that_matches()
    {
        var options = Configured.Options<EnrichOptions>("""
            loki.enrich "test" {
              forward_to         = []
              targets            = [{name = "h1", rack = "r7", owner = "me"}]
              target_match_label = "name"
              logs_match_label   = "host"
              labels_to_copy     = ["rack"]
            }
            """);

        await SendAsync(new EnrichComponent(_host), options with { ForwardTo = [_receiver] }, "h1", "h2");

        Assert.Equal(
            ["{app=\"shop\", host=\"h1\", rack=\"r7\"}", "{app=\"shop\", host=\"h2\"}"],
            _receiver.Entries.Select(entry => entry.Stream));
    }

    [Theory]
    [InlineData("redact_with = \"<$SECRET_NAME>\"", "tok_<tok> {app=\"shop\", host=\"h1\"}")]
    [InlineData("redact_percent = 100", "tok_REDACTED {app=\"shop\", host=\"h1\"}")]
    [InlineData("rate = 0", "tok_abcdef {app=\"shop\", host=\"h1\"}")]
    [InlineData("processing_timeout = \"1us\"\n label_timed_out = true",
        "tok_abcdef {app=\"shop\", host=\"h1\", secretfilter=\"timed-out\"}")]
    [InlineData("processing_timeout = \"1us\"\n drop_on_timeout = true", "")]
    public async Task The_secret_filter_hides_as_it_is_told(string arguments, string expected)
    {
        await FilterAsync(arguments);

        Assert.Equal(expected, string.Concat(_receiver.Entries.Select(entry => $"{entry.Line} {entry.Stream}")));
    }

    [Fact]
    public async Task The_secret_filter_counts_by_origin_and_measures_its_time()
    {
        await FilterAsync("origin_label = \"host\"");

        Assert.Contains(
            "loki_secretfilter_secrets_redacted_by_category_total{component_id=\"test\",rule=\"tok\",origin=\"h1\"} 1",
            _host.Metrics.Render(), StringComparison.Ordinal);
        Assert.True(_host.Metrics.Sum("loki_secretfilter_processing_duration_seconds_sum") > 0);
    }

    [Fact]
    public void Warnings_name_a_percentage_that_hides_less_than_it_seems_to() => Assert.Equal(
        "redact_percent: values above 100 are ignored",
        Configured.Finding("loki.secretfilter \"test\" {\n forward_to = []\n redact_percent = 200\n}").Message);

    private Task RelabelAsync(string body, params string[] hosts)
    {
        var options = Configured.Options<LokiRelabelOptions>(
            $"loki.relabel \"test\" {{\n forward_to = []\n {body}\n}}");
        return SendAsync(new LokiRelabelComponent(_host), options with { ForwardTo = [_receiver] }, hosts);
    }

    private Task FilterAsync(string arguments)
    {
        var options = Configured.Options<SecretFilterOptions>(
            $"loki.secretfilter \"test\" {{\n forward_to = []\n gitleaks_config = \"rules.toml\"\n {arguments}\n}}");
        var files = new Dictionary<string, byte[]> { ["rules.toml"] = Encoding.UTF8.GetBytes(SecretRules) };
        var component = new SecretFilterComponent(_host, path => files[path], new Random(1));
        return SendAsync(component, options with { ForwardTo = [_receiver] }, "h1");
    }

    /// <summary>Sends a line with a secret from each host.</summary>
    private async Task SendAsync(IComponent component, object options, params string[] hosts)
    {
        await component.ApplyAsync(options, default);
        using var inlet = ((ILogsReceiver)component).Open();
        var batch = new LogBatch();
        foreach (var host in hosts)
            batch.Add(1, _host.Labels.Of([new Label("app", "shop"), new Label("host", host)]), "tok_abcdef"u8, 0);
        await inlet.SendAsync(batch, default);
    }

    /// <summary>Every look at the clock takes a millisecond.</summary>
    private sealed class SlowTime : TimeProvider
    {
        private long _now;

        public override long TimestampFrequency => 1000;

        public override long GetTimestamp() => Interlocked.Increment(ref _now);
    }
}
