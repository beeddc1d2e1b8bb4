using Weir.Node.Collect.Kubernetes.Targets;
using Weir.Routing.Pipeline.Relabeling;

namespace Weir.Node.Collect.Metrics.Monitors;

/// <summary>Builds the scrape job of a Probe resource. It scrapes the prober once for each static target or ingress
/// path.</summary>
internal static class ProbeJobs
{
    private const string Meta = Rule.Meta;
    private const string Target = "__param_target";

    public static IEnumerable<JobPlan> Of(MonitorReader reader)
    {
        var (spec, prober) = (reader.Spec, reader.Spec["prober"]);
        var scrape = reader.ReadScrape(spec, prober, spec["interval"]);
        var parameters = new Dictionary<string, IReadOnlyList<string>>(scrape.Parameters);
        if (spec["module"].Text is { Length: > 0 } module) parameters["module"] = [module];
        scrape = scrape with
        {
            JobName = $"probe/{reader.Key}", MetricsPath = prober["path"].TextOr("/probe"), Parameters = parameters,
        };

        var (listed, ingress) = (spec["targets"]["staticConfig"], spec["targets"]["ingress"]);
        if (!listed.IsSet && !ingress.IsSet) throw spec["targets"].Wrong("staticConfig or ingress is required");
        List<RuleOptions> rules = spec["jobName"].Text is { Length: > 0 } job ? [Rule.Set("job", job)] : [];
        rules.AddRange(listed.IsSet ? [Rule.Copy(Rule.Address, Target)] : RulesOfIngress());
        rules.AddRange([Rule.Copy(Target, "instance"), Rule.Set(Rule.Address, prober["url"].RequiredText())]);
        rules.AddRange(Rule.Read((listed.IsSet ? listed : ingress)["relabelingConfigs"]));
        var labels = listed["labels"].ToMap(value => value.Text);
        labels.TryAdd("namespace", reader.About.Namespace);
        var sources = listed.IsSet
            ? [new ListedTargets(listed["static"].Texts(), labels)]
            : reader.ReadSelection(ingress, KubernetesRole.Ingress);
        return [reader.CreateJob(scrape, spec, sources, rules)];
    }

    private static RuleOptions[] RulesOfIngress() =>
    [
        new()
        {
            SourceLabels = [$"{Meta}ingress_scheme", Rule.Address, $"{Meta}ingress_path"],
            Regex = "(.+);(.+);(.+)", Replacement = "${1}://${2}${3}", TargetLabel = Target,
        },
        Rule.Copy($"{Meta}namespace", "namespace"),
        Rule.Copy($"{Meta}ingress_name", "ingress"),
        Rule.Copy(Rule.Address, "__tmp_ingress_address"),
    ];
}
