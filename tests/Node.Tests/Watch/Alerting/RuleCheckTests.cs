using Weir.Node.Watch.Alerting.Rules;
using Weir.Routing.Configuration.Values;
using Weir.Support;

namespace Weir.Node.Tests.Watch.Alerting;

/// <summary>Rules that are valid and would not do what their author expects, and the places that rules come from.
/// </summary>
public sealed class RuleCheckTests : AlertTrial
{
    private const string Count = "count_over_time({job=\"docker\"} [5m])";
    private const string Plain = "groups: [{rules: [{alert: A, expr: 'sum(" + Count + ") > 0'}]}]\n";

    [Theory]
    [InlineData($"sum by (service) ({Count}) > 0", "", "severity", "critical", false)]
    [InlineData($"{Count} > 0", "", "severity", "critical", false)]
    [InlineData($"{Count} > 0", "severity: warning", "severity", "critical", false)]
    [InlineData($"{Count} > 0", "severity: critical", "severity", "critical|page", true)]
    [InlineData($"{Count} > 0", "severity: '{{ $labels.level }}'", "severity", "critical", true)]
    [InlineData($"{Count} > 0", "", "severity", "critical|", true)]
    [InlineData($"{Count} > 0", "", "namespace", "prod", true)]
    [InlineData($"sum by (severity) ({Count}) > 0", "", "severity", "critical", true)]
    [InlineData($"topk(3, sum by (team) ({Count}))", "", "team", "a", true)]
    [InlineData($"sum without (team) ({Count})", "", "team", "a", false)]
    [InlineData($"sum({Count})", "", "job", "docker", false)]
    [InlineData("absent_over_time({job=\"docker\"} [5m])", "", "job", "docker", true)]
    [InlineData("label_replace(vector(1), \"team\", \"a\", \"\", \"\")", "", "team", "a", true)]
    [InlineData("vector(1)", "", "alertname", "B", false)]
    [InlineData("vector(1)", "", "tenant", "a", true)]
    public void A_rule_is_unrouted_only_if_none_of_its_alerts_can_match(
        string expression, string labels, string name, string pattern, bool isRouted)
    {
        var path = Write("a.yaml", $"groups: [{{rules: [{{alert: A, expr: '{expression}', labels: {{{labels}}}}}]}}]");
        var receiver = CreateReceiver() with { Match = new Dictionary<string, string> { [name] = pattern } };

        var settings = Load(new() { RuleFiles = [path], Receivers = [receiver] });

        Assert.Equal(isRouted ? "" : "alert.no_receiver", string.Concat(settings.Faults.Select(fault => fault.Code)));
    }

    [Theory]
    [InlineData("level>=eror", "Warning")]
    [InlineData("severity>=error", "Warning")]
    [InlineData("level=eror", "Note")]
    [InlineData("level=warn|fatl", "Note")]
    [InlineData("{} | detected_level=\"warning\"", "Note")]
    [InlineData("{level=\"eror\"}", "Note")]
    [InlineData("level>=error level>=ERR level!=warning", "")]
    [InlineData("level=audit level=unknown level>=30 level=\"\" <level> \"level>=eror\"", "")]
    [InlineData("{level=\"ERROR\"} | json level=\"eror\" | detected_level=\"error\"", "")]
    public void A_misspelt_level_is_reported_and_the_rule_still_runs(string filter, string expected)
    {
        var settings = Load(new() { Rules = [new() { Name = "A", Filter = filter }], Receivers = [CreateReceiver()] });

        Assert.Single(settings.Rules);
        Assert.Equal(expected, string.Concat(settings.Faults.Select(fault => fault.Level)));
    }

    [Fact]
    [Provokes("alert.no_receiver", "alert.unknown_level")]
    public async Task Validation_warns_and_the_status_reports_while_lines_are_delivered()
    {
        const string Configuration = """
            alerting {
              problems = "none"
              rule {
                name   = "Failures"
                filter = "level>=eror"
              }
              receiver {
                name  = "ops"
                type  = "ntfy"
                url   = sys.env("WEIR_TEST_UNSET_URL")
                match = {severity = "critical"}
              }
            }
            """;
        var warnings = await ValidateAsync(0, Configuration);
        Assert.Contains("level>=error", warnings);
        Assert.Contains("no receiver matches", warnings);
        Assert.DoesNotContain("no receiver", await ValidateAsync(0, Configuration.Replace("critical", "")));

        await StartAsync(Configuration.Replace("sys.env(\"WEIR_TEST_UNSET_URL\")", "\"http://127.0.0.1:1\""));
        await WriteLineAsync("hello");

        await ExpectLineAsync("hello");
        await UntilAsync("the faults", () => Faults.Count == 2);
        Assert.Equal(["alert.no_receiver", "alert.unknown_level"], Faults.Select(fault => fault.Code).Order());
    }

    [Fact]
    public async Task Tenant_folders_get_a_warning_until_the_option_keeps_their_rules_apart()
    {
        WriteRules("rules/a/one.yaml", Plain);
        WriteRules("rules/b/one.txt", Plain.Replace("alert: A", "alert: B"));
        Assert.Contains("tenant_rules", await ValidateAsync(0, $"alerting {{ rule_files = [\"{Folder}/rules\"] }}"));
        var configuration =
            $"alerting {{\n rule_files = [\"{Folder}/rules/*/*\"]\n tenant_rules = \"{Folder}/rules\"\n }}";
        Assert.DoesNotContain("all tenants", await ValidateAsync(0, configuration));
        await StartAsync(configuration);

        foreach (var tenant in "cab") await WriteLineAsync("hello", $"{tenant}");

        await UntilAsync("the alerts", async () => (await AlertsAsync(0)).Split("firing ").Length > 2);
        Assert.Matches(@"^[^\n]*\n[^\n]*\nfiring +A [^\n]*tenant=a[^\n]*\nfiring +B [^\n]*tenant=b[^\n]*\n(?!firing)",
            Output.ToString());
    }

    [Fact]
    public void The_rules_of_one_tenant_do_not_displace_those_of_another()
    {
        var rules = Enumerable.Range(0, AlertLimits.RulesMax).Select(i => $"{{alert: A{i}, expr: vector(1)}}");
        WriteRules("rules/a/many.yaml", $"groups: [{{rules: [{string.Join(", ", rules)}]}}]");
        WriteRules("rules/b/one.yaml", Plain);

        var settings = Load(new() { TenantRules = $"{Folder}/rules", Receivers = [CreateReceiver()] });

        Assert.Equal("b", Assert.Single(settings.Rules[^1].Expression.Scope.Tenants));
        Assert.Equal($"A{AlertLimits.RulesMax - 1}", Assert.Single(settings.Faults).Subject);
    }

    [Fact]
    public void A_folder_gives_its_YAML_files_once_and_without_hidden_copies()
    {
        string[] names = ["a.yaml", "team/b.yml", "..data/a.yaml", ".a.yaml", "README.md"];
        foreach (var name in names) WriteRules($"mount/{name}", Plain);

        var settings = Load(new() { RuleFiles = [$"{Folder}/mount/", $"{Folder}/mount/a.yaml"] });

        Assert.Equal(["a.yaml", "b.yml"], settings.Rules.Select(rule => Path.GetFileName(rule.File)));
    }

    [Fact]
    public void A_file_can_have_several_documents_and_Kubernetes_objects()
    {
        var path = Write("all.yaml", """
            ---
            groups: [{rules: [{alert: First, expr: vector(1)}]}]
            ---
            ---
            kind: Service
            spec: {ports: []}
            ---
            apiVersion: monitoring.coreos.com/v1
            kind: PrometheusRule
            spec: {groups: [{rules: [{alert: Wrapped, expr: vector(1)}]}]}
            ---
            kind: List
            items: [{kind: AlertingRule, spec: {tenantID: a, groups: [{rules: [{alert: OfA, expr: vector(1)}]}]}}]
            ---
            kind: ConfigMap
            data:
              rules.yaml: |
                groups:
                - rules:
                  - {alert: Mapped, expr: vector(1)}
                  - {alert: Broken, expr: vector}
            """);

        var settings = Load(new() { RuleFiles = [path], Receivers = [CreateReceiver()] });

        Assert.Equal(["First", "Wrapped", "OfAa", "Mapped"],
            settings.Rules.Select(rule => rule.Name + string.Concat(rule.Expression.Scope.Tenants)));
        Assert.Equal($"{path}:21", Assert.Single(settings.Faults).Subject);
        Assert.Equal((path, "Broken"), Assert.Single(settings.InvalidRules));
    }

    [Theory]
    [InlineData("kustomization.yaml", "namespace: a\nresources: [a.yaml]\n", false)]
    [InlineData("kustomization.yaml", "kind: Kustomization\n", false)]
    [InlineData("b.yaml", "groups: []\n---\nowner: ops\n", false)]
    [InlineData("b.yaml", "kind: Service\n", true)]
    [InlineData("b.yaml", "kind: ConfigMap\ndata: {motd: 'a: b: c'}\n", true)]
    [InlineData("b.yaml", "- {op: remove, path: /a}\n", true)]
    public async Task A_document_without_rules_is_skipped(string name, string text, bool hasWarning)
    {
        WriteRules("rules/a.yaml", Plain);
        WriteRules($"rules/{name}", text);

        var said = await ValidateAsync(0, $"alerting {{ rule_files = [\"{Folder}/rules\"] }}");

        Assert.Equal(hasWarning, said.Contains(name, StringComparison.Ordinal));
        Assert.Empty(Load(new() { RuleFiles = [$"{Folder}/rules"], Receivers = [CreateReceiver()] }).Faults);
    }

    [Theory]
    [InlineData("group: []\n")]
    [InlineData("- {alert: A, expr: vector(1)}\n")]
    [InlineData("kind: PrometheusRule\nspec: {group: []}\n")]
    [InlineData("groups: []\n---\ngroups: [\n")]
    public void A_file_whose_rules_cannot_be_found_is_invalid(string text)
    {
        var path = Write("a.yaml", text);

        var settings = Load(new() { RuleFiles = [path] });

        Assert.Equal("alert.rule_invalid", Assert.Single(settings.Faults).Code);
        Assert.Equal((path, ""), Assert.Single(settings.InvalidRules));
    }

    [Fact]
    public async Task A_rule_without_annotations_shows_its_condition_and_one_with_a_query_still_loads()
    {
        const string Expression = "count_over_time({a=\"b\"} | line_format \"{{.c}}\" [1m]) > 5";
        var path = Write("a.yaml", $"groups: [{{rules: [{{alert: A, expr: '{Expression}'}}, {{alert: B, "
            + "expr: vector(1), annotations: {a: '{{ query \"up\" | first | value }}'}}]}]");

        var rules = Load(new() { RuleFiles = [path] }).Rules;

        var data = new AlertData(new Dictionary<string, string>(), 0, "");
        Assert.Equal(Expression, rules[0].Annotations["condition"].Expand(data, 0));
        Assert.Equal("a", Assert.Single(rules[1].Annotations.Keys));
        Assert.Contains("query is not available", await ValidateAsync(0, $"alerting {{ rule_files = [\"{path}\"] }}"));
    }

    private static AlertReceiverOptions CreateReceiver() =>
        new() { Name = "ops", Type = "webhook", Url = new Secret("http://127.0.0.1:1/") };

    private static AlertSettings Load(AlertingOptions options) => new(options, _ => null, null);

    private void WriteRules(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(Folder.FullName, name))!);
        Write(name, text);
    }
}
