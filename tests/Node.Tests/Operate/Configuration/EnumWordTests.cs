using Weir.Node.Tests.Collect.OpenTelemetry;
using Weir.Routing.Configuration.Binding;

namespace Weir.Node.Tests.Operate.Configuration;

/// <summary>What Alloy takes for an argument that is one of some words.</summary>
public sealed class EnumWordTests
{
    private const string Process = "loki.process 't' {; forward_to = [];";
    private const string Scrape = "prometheus.scrape 't' {; targets = []; forward_to = [];";
    private const string Pods = "otelcol.processor.k8sattributes 't' {; output { };";
    private const string Filter = "otelcol.processor.filter 't' {; output { };";
    private const string Timestamp = Process + "stage.timestamp {; source = 't'; format = 'Unix'; HERE; }; }";

    [Theory]
    [InlineData(Process + "stage.match {; selector = '{a=~`.+`}'; HERE; stage.decolorize { }; }; }", "action")]
    [InlineData(Timestamp, "action_on_failure")]
    [InlineData(Timestamp, "action_on_duplicate_timestamp")]
    [InlineData("local.file 't' {; filename = '/a'; HERE; }", "detector")]
    [InlineData("prometheus.echo 't' {; HERE; }", "format")]
    [InlineData(Scrape + "HERE; }", "scrape_fallback_protocol")]
    [InlineData(Scrape + "HERE; }", "metric_name_escaping_scheme")]
    [InlineData("otelcol.processor.probabilistic_sampler 't' {; output { }; HERE; }", "mode")]
    [InlineData(Filter + "log_conditions {; conditions = ['log.body == nil']; HERE; }; }", "context")]
    [InlineData(Pods + "HERE; }", "auth_type")]
    [InlineData(Pods + "extract {; label {; key = 'a'; HERE; }; }; }", "from")]
    [InlineData(Pods + "filter {; label {; key = 'a'; value = 'b'; HERE; }; }; }", "op")]
    public void The_empty_string_is_the_default(string text, string argument) =>
        AssertSame(text.Replace("HERE", ""), text.Replace("HERE", $"{argument} = ''"));

    [Theory]
    [InlineData("preferred_ip_protocol")]
    [InlineData("compression")]
    public void The_empty_string_is_taken_in_the_modules_of_probes(string field) => Assert.NotNull(OptionsOf(
        $"prometheus.exporter.blackbox 't' {{; config = `{{modules: {{m: {{prober: http, http: {{{field}: ''}}}}}}}}`;"
        + "target {; name = 'a'; address = 'a'; module = 'm'; }; }"));

    [Theory]
    [InlineData(Filter + "error_mode = 'HERE'; }", "Silent")]
    [InlineData(Filter + "log_conditions {; conditions = ['body == nil']; context = 'HERE'; }; }", "LOG")]
    [InlineData("otelcol.auth.headers 't' {; header {; key = 'a'; value = 'b'; action = 'HERE'; }; }", "Insert")]
    public void Some_words_may_have_capitals(string text, string word) =>
        AssertSame(text.Replace("HERE", word.ToLowerInvariant()), text.Replace("HERE", word));

    [Theory]
    [InlineData(Scrape + "metric_name_validation_scheme = ''; }")]
    [InlineData(Scrape + "scrape_protocols = ['']; }")]
    [InlineData("local.file 't' {; filename = '/a'; detector = 'Poll'; }")]
    public void What_alloy_refuses_is_refused(string text) =>
        Assert.Contains("expected one of", Assert.Single(TelemetryText.Read(text).Errors));

    private static void AssertSame(string expected, string text) =>
        Assert.True(OptionEquality.AreEqual(OptionsOf(expected), OptionsOf(text)));

    private static object OptionsOf(string text)
    {
        var read = TelemetryText.Read(text);
        Assert.Empty(read.Errors);
        var (options, errors) = read.Plans![^1].Evaluate(_ => null);
        Assert.Empty(errors);
        return options!;
    }
}
